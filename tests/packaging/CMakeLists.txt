# `.ci/run packaging`: the contents of packaging/, with the real tools that read them.
foreach(file IN ITEMS helm_test.py helm_upgrade_test.py helm_values_test.py monitoring_test.py)
  get_filename_component(name ${file} NAME_WE)
  chronik_python_test(${name} FILE ${file} TIMEOUT 2400 LABEL packaging CONFIGURATION packaging)
endforeach()
# These build the product again.
foreach(name IN ITEMS packages_test portable_test release_test)
  chronik_python_test(packaging_${name} FILE ${name}.py TIMEOUT 7200 LABEL packaging CONFIGURATION packaging BUSY)
endforeach()
