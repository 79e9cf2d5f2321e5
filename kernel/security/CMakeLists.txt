# The decisions about clients: SASL, tokens, ACLs and quotas. Pure: no I/O, thread, clock or log.
find_package(OpenSSL 3 REQUIRED)
find_package(jsoncpp REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
chronik_library(chronik_security
  SOURCES acl_filter.cc acl_names.cc address.cc audit.cc authorizer.cc crypto.cc json_object.cc jwks.cc jwt.cc
          principal_mapper.cc quota_rules.cc sasl.cc scram.cc session.cc
  PUBLIC chronik_base chronik_metadata
  PRIVATE OpenSSL::Crypto jsoncpp_lib PkgConfig::RE2)
