# Writes the definition of chronik::SourceCommit() for the tree SOURCE to the file OUTPUT, if it differs. Every build runs this.
set(commit "$Format:%h$")  # `git archive` fills this in
if(EXISTS ${SOURCE}/.git)
  execute_process(COMMAND git describe --always --dirty --exclude=* WORKING_DIRECTORY ${SOURCE}
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT commit MATCHES "^[0-9a-f]+(-dirty)?$")
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT}
  CONTENT "#include \"kernel/base/version.h\"\nconst char* chronik::SourceCommit() { return \"${commit}\"; }\n")
