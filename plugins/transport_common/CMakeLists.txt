# The common part of transport_tcp and transport_thrift: headers only. See README.md.
chronik_test(transport_common_test SOURCES transport_common_test.cc LIBS chronik_sdk)
