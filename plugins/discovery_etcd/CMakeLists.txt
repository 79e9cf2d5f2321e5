# The discovery by etcd. See README.md.
find_package(OpenSSL REQUIRED)
chronik_plugin(discovery_etcd SOURCES etcd_registry.cc plugin.cc LIBS registry_core OpenSSL::Crypto)
