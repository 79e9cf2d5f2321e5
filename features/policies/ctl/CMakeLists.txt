# Sources of chronikctl.
set(feature_sources policies.cc PARENT_SCOPE)
