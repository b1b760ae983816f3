# How ctest runs a test: under run/judge, the longest first, and as many at a time as fill the processors.

# Only a test that hangs takes so long, however busy the machine and whatever the sanitizer.
set(TEST_SECONDS 900 CACHE STRING "After this long a test is ended")

# lines_of(VARIABLE FILE PATTERN): a change of the file configures anew.
macro(lines_of VARIABLE FILE PATTERN)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${FILE})
  file(STRINGS ${FILE} ${VARIABLE} REGEX "${PATTERN}")
endmacro()

lines_of(ROWS ${CMAKE_CURRENT_LIST_DIR}/costs.txt "^[a-z]")
foreach(ROW ${ROWS})
  separate_arguments(ROW)
  list(POP_FRONT ROW NAME)
  set(COST_${NAME} ${ROW})
endforeach()

# judged_test(NAME PROGRAM ARGUMENT... [LABELS LABEL...] [PROPERTIES NAME VALUE...])
# Labels: its part, "unit" unless given; "patient": only with --all; "short": not with --all, which has its long form.
function(judged_test NAME PROGRAM)
  cmake_parse_arguments(PARSE_ARGV 2 GIVEN "" "" "LABELS;PROPERTIES")
  if(TARGET ${PROGRAM})
    set(PROGRAM $<TARGET_FILE:${PROGRAM}>)
  endif()
  if(NOT GIVEN_LABELS)
    set(GIVEN_LABELS unit)
  endif()
  set(COST ${COST_${NAME}} 3 1)
  list(POP_FRONT COST SECONDS PROCESSOR_SECONDS)
  # ctest's jobs are tenths of a processor (run/ctest.sh). Two more are for the start of a test, which is its busiest time.
  math(EXPR TENTHS "2 + 10 * ${PROCESSOR_SECONDS} / ${SECONDS}")
  add_test(NAME ${NAME} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/harness/runner/judge ${NAME} ${PROGRAM} ${GIVEN_UNPARSED_ARGUMENTS})
  set_tests_properties(${NAME} PROPERTIES LABELS "${GIVEN_LABELS}" TIMEOUT ${TEST_SECONDS} SKIP_RETURN_CODE 77 COST ${SECONDS} PROCESSORS ${TENTHS}
                                          ${GIVEN_PROPERTIES})
endfunction()
