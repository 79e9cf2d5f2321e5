# The decisions of validators.
chronik_test(patience_test SOURCES patience_test.cc LIBS chronik_base)
