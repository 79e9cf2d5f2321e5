# The discovery by Consul. See README.md.
chronik_plugin(discovery_consul SOURCES consul_registry.cc plugin.cc LIBS registry_core)
