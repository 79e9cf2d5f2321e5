# Streams groups add nothing to chronikctl.
set(feature_sources streams.cc PARENT_SCOPE)
