# The decisions about clients: SASL, tokens, ACLs and quotas. Pure: no I/O, thread, clock or log.
find_package(OpenSSL 3 REQUIRED)
find_package(jsoncpp REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
chronik_library(chronik_security
  SOURCES acl_filter.cc acl_names.cc address.cc audit.cc authorizer.cc crypto.cc json_object.cc jwks.cc jwt.cc
          principal_groups.cc principal_mapper.cc quota_rules.cc sasl.cc scram.cc session.cc users_text.cc
          token_groups.cc password_hashes.cc rights_lease.cc
  PUBLIC chronik_base chronik_metadata
  PRIVATE chronik_sdk OpenSSL::Crypto jsoncpp_lib PkgConfig::RE2 unistring)
chronik_test(security_test
  SOURCES audit_test.cc authorizer_test.cc jwt_test.cc principal_mapper_test.cc quota_rules_test.cc session_test.cc
          rights_lease_test.cc token_groups_test.cc
  LIBS chronik_security OpenSSL::Crypto)
foreach(name jwt_fuzz sasl_fuzz scram_fuzz)
  chronik_fuzzer(${name} SOURCES ${name}.cc LIBS chronik_security CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
endforeach()
