# How ctest runs a test: under judge, the longest first, and as many at a time as fill the processors.

# Only a test that hangs takes so long, however busy the machine and whatever the sanitizer.
set(TEST_SECONDS 1500 CACHE STRING "After this long a test is ended")

# lines_of(VARIABLE FILE PATTERN): a change of the file configures anew.
macro(lines_of VARIABLE FILE PATTERN)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${FILE})
  file(STRINGS ${FILE} ${VARIABLE} REGEX "${PATTERN}")
endmacro()

lines_of(ROWS ${CMAKE_CURRENT_SOURCE_DIR}/jobs.txt "^[a-z]")
foreach(ROW ${ROWS})
  separate_arguments(ROW)
  list(POP_FRONT ROW NAME)
  set(COST_${NAME} ${ROW})
endforeach()

# The table has the processor times of the build without a sanitizer.
set(SLOWDOWN 1)
if(CROCKET_ASAN)
  set(SLOWDOWN 2)
elseif(CROCKET_TSAN)
  set(SLOWDOWN 4)
endif()

# judged_test(NAME PROGRAM ARGUMENT... [LABELS LABEL...] [PROPERTIES NAME VALUE...])
# The first label is the test's part, "unit" unless given. The others choose its tier:
#   quick     "./dev test" runs it beside the part unit
#   core      "./dev test --ci" always runs it
#   patient   only "./dev test --long" runs it, unless it is named or its files have changed
function(judged_test NAME PROGRAM)
  cmake_parse_arguments(PARSE_ARGV 2 GIVEN "" "" "LABELS;PROPERTIES")
  if(TARGET ${PROGRAM})
    set(PROGRAM $<TARGET_FILE:${PROGRAM}>)
  endif()
  if(NOT GIVEN_LABELS)
    set(GIVEN_LABELS unit)
  endif()
  if(COST_${NAME})
    set(COST ${COST_${NAME}})
  elseif(patient IN_LIST GIVEN_LABELS OR e2e IN_LIST GIVEN_LABELS)
    set(COST 200 160) # a whole core, until "./dev test --long" has measured it
  else()
    set(COST 4 1)
  endif()
  list(POP_FRONT COST SECONDS PROCESSOR_SECONDS)
  # A sanitizer makes the work take longer, but not the waiting.
  math(EXPR SECONDS "${SECONDS} + (${SLOWDOWN} - 1) * ${PROCESSOR_SECONDS}")
  math(EXPR PROCESSOR_SECONDS "${SLOWDOWN} * ${PROCESSOR_SECONDS}")
  # ctest's jobs are tenths of a core (ctest.sh). Two more are for the start of a test, which is its busiest time.
  math(EXPR TENTHS "2 + 10 * ${PROCESSOR_SECONDS} / ${SECONDS}")
  add_test(NAME ${NAME} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/harness/runner/judge ${NAME} ${PROGRAM} ${GIVEN_UNPARSED_ARGUMENTS})
  set_tests_properties(${NAME} PROPERTIES LABELS "${GIVEN_LABELS}" TIMEOUT ${TEST_SECONDS} SKIP_RETURN_CODE 77 COST ${SECONDS} PROCESSORS ${TENTHS}
                                          ${GIVEN_PROPERTIES})
endfunction()
