# The drivers of kernel/security: threads, the JWKS endpoint, the audit file, and the two kinds of plugin.
find_package(CURL REQUIRED)
find_package(OpenSSL 3 REQUIRED)
chronik_library(chronik_auth
  SOURCES audit_log.cc authenticator.cc download.cc key_cache.cc password_cache.cc plugin_authenticator.cc plugin_policy.cc
  PUBLIC chronik_base chronik_host chronik_security
  PRIVATE chronik_sdk CURL::libcurl OpenSSL::Crypto)
chronik_test(auth_test SOURCES authenticator_test.cc LIBS chronik_auth)
