# The preset `run` shares build/release with the full build. These stand in for what it leaves out, and fail with the command to use.
set(_chronik_fail sh -c [[echo "This folder is configured for the broker alone. Run: $0" >&2 && false]])
add_custom_target(chronikctl COMMAND ${_chronik_fail} "tools/dev build chronikctl" VERBATIM)
if(NOT CHRONIK_TESTS)
  enable_testing()
  add_test(NAME tests_are_not_configured COMMAND ${_chronik_fail} "tools/dev test")
endif()
