# The bundled topic policy; see README.md. It has its own copy of the broker's TOML parser. tests/rules tests it.
chronik_plugin(policy_rules SOURCES plugin.cc rule.cc rules_file.cc LIBS chronik_config re2)
# chronik_config also names gflags, which no plugin may link.
target_link_options(policy_rules PRIVATE -Wl,--as-needed)
