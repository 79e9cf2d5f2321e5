# Sources of chronikctl.
set(feature_sources validators.cc PARENT_SCOPE)
