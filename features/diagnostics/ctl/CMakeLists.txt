# Sources of chronikctl.
set(feature_sources diagnostics.cc PARENT_SCOPE)
