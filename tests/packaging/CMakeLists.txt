# `.ci/run packaging`: the contents of packaging/, with the real tools that read them.
foreach(test IN ITEMS monitoring)
  chronik_python_test(${test}_test FILE ${test}_test.py TIMEOUT 2400 LABEL packaging CONFIGURATION packaging)
endforeach()
