# The sources of `chronikctl telemetry`.
set(feature_sources telemetry.cc
  PARENT_SCOPE)
