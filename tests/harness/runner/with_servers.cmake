# The tests with real servers: the parts program, fault, cluster, e2e and releases.
set(TESTS ${CMAKE_CURRENT_SOURCE_DIR})
set(CROCKET $<TARGET_FILE:crocket>)

# server/program/X.py or X.sh is the test program/X, and unit/tools/X is tools/X. A file may have a line "# label: LABEL", or be several
# tests, with lines "# test NAME[, patient]: ARGUMENT...".
file(GLOB SCRIPTS CONFIGURE_DEPENDS RELATIVE ${TESTS} server/program/*.py server/program/*.sh unit/tools/*.py unit/tools/*.sh)
foreach(SCRIPT ${SCRIPTS})
  set(RUN sh ${TESTS}/${SCRIPT} ${CROCKET})
  if(SCRIPT MATCHES "\\.py$")
    set(RUN ${TESTS}/harness/run ${CROCKET} ${TESTS}/${SCRIPT})
  endif()
  lines_of(ROWS ${SCRIPT} "^# test ")
  foreach(ROW ${ROWS})
    string(REGEX MATCH "^# test ([a-z0-9_]+)[, ]*([a-z]*): (.*)" ROW "${ROW}")
    separate_arguments(ARGUMENTS UNIX_COMMAND "${CMAKE_MATCH_3}")
    judged_test(program/${CMAKE_MATCH_1} ${RUN} ${ARGUMENTS} LABELS program ${CMAKE_MATCH_2})
  endforeach()
  if(NOT ROWS)
    lines_of(LABELS ${SCRIPT} "^# label: ")
    list(TRANSFORM LABELS REPLACE "# label: " "")
    string(REGEX REPLACE "^[a-z]+/(.*)\\.[a-z]+$" "\\1" NAME ${SCRIPT})
    judged_test(${NAME} ${RUN} LABELS program ${LABELS})
  endif()
endforeach()
judged_test(program/growth ${TESTS}/harness/run ${CROCKET} ${TESTS}/bench/growth --short LABELS program)

# Six ranges of a thousand ports for the parts of e2e, and one port for fault. All lie below those that the kernel gives to connections.
set(PORT $ENV{CROCKET_E2E_PORT_BASE} 30000)
list(GET PORT 0 PORT)
foreach(AT 1 0 -1 -2 -3 -4)
  math(EXPR FIRST "${PORT} + ${AT} * 1000")
  list(APPEND RANGES "{\"id\": \"${FIRST}\"}")
endforeach()
list(JOIN RANGES ", " RANGES)
file(WRITE ${CMAKE_BINARY_DIR}/ports.json "{\"version\": {\"major\": 1, \"minor\": 0}, \"local\": [{\"ports\": [${RANGES}]}]}\n")
set(CTEST_RESOURCE_SPEC_FILE ${CMAKE_BINARY_DIR}/ports.json PARENT_SCOPE)
math(EXPR FAULT_PORT "${FIRST} - 89")

function(fault_test NAME FORM PROGRAM)
  judged_test(${NAME} ${PROGRAM} --crocket ${CROCKET} --data ${CMAKE_SOURCE_DIR}/build/fault --port ${FAULT_PORT} ${ARGN} LABELS fault ${FORM}
              PROPERTIES RESOURCE_LOCK fault)
endfunction()
set(MEMORY 256)
set(PLAIN_BUILD ${CMAKE_BINARY_DIR})
set(RELEASE ${CMAKE_SOURCE_DIR}/build/release/crocket) # real clients meet the build that users get
if(CROCKET_ASAN OR CROCKET_TSAN)
  set(MEMORY 0) # sanitizers reserve more than there is
  set(PLAIN_BUILD ${CMAKE_SOURCE_DIR}/build/dev) # Python loads libcrocket, and has no sanitizer
  set(RELEASE ${CROCKET})
elseif(DEFINED ENV{CROCKET})
  get_filename_component(RELEASE $ENV{CROCKET} ABSOLUTE BASE_DIR ${CMAKE_SOURCE_DIR})
endif()
set(CROWD crowd --idle 1000 --slow 100 --factor 100 --memory ${MEMORY}) # other tests use the processors: the time of sends says little
fault_test(fault/kill "" fault_kill --cycles 3 --fresh 3)
fault_test(fault/power "" fault_kill --cycles 3 --fresh 3 --power ext4)
fault_test(fault/crowd "" ${CROWD} --seconds 4)
fault_test(fault-long/kill patient fault_kill --cycles 10 --fresh 5)
fault_test(fault-long/kill-async patient fault_kill --cycles 6 --fresh 6 --async)
fault_test(fault-long/power patient fault_kill --cycles 6 --fresh 6 --power ext4)
fault_test(fault-long/power-control patient fault_kill --cycles 6 --fresh 6 --power ext4 --async)
fault_test(fault-long/crowd patient ${CROWD} --seconds 10)
fault_test(fault-long/flood patient ${TESTS}/server/fault/flood.sh --seconds 6 --core 25 --busy) # a quarter of a core leaves enough for the producers

set(PYTHON env PYTHONPATH=${TESTS}:${CMAKE_SOURCE_DIR}/tools python3 -B)
# scenario_test(NAME LABELS EXECUTABLE SCENARIO OPTION...)
function(scenario_test NAME LABELS EXECUTABLE SCENARIO)
  judged_test(${NAME} ${PYTHON} -m server.campaign ${SCENARIO} --crocket ${EXECUTABLE} --built ${PLAIN_BUILD} --data build/${NAME} ${ARGN}
              LABELS ${LABELS} PROPERTIES WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
endfunction()
set(FAULTS cluster --built ${CMAKE_BINARY_DIR} --results=) # its clients have the sanitizer, too
scenario_test(campaign/kinds "cluster;quick" ${CROCKET} matrix master-dies:cluster)
scenario_test(campaign/faults cluster ${CROCKET} ${FAULTS} --fault kill --fault isolate --cycles 2 --longest-ms 2000)
scenario_test(campaign/floods cluster ${CROCKET} floods failover)
scenario_test(campaign/matrix "cluster;core" ${RELEASE} matrix full-stop:cluster rolling-restart:cluster master-dies:acting-slave)
scenario_test(campaign/clients "cluster;core" ${RELEASE} clients dies --rows java4,java5,spring,go,java-sdk,go-sdk,python-sdk,node,python,http) # Rust compiles for minutes
scenario_test(releases/upgrade "releases;core" ${RELEASE} matrix --at-once 2 upgrade downgrade)
if(CROCKET_ASAN OR CROCKET_TSAN) # each then fills two cores
  set_tests_properties(campaign/matrix campaign/clients PROPERTIES RUN_SERIAL ON)
endif()

# long_scenario(NAME SCENARIO OPTION...)
function(long_scenario NAME)
  scenario_test(campaign-long/${NAME} "cluster;patient" ${RELEASE} ${ARGN})
endfunction()
foreach(COLUMN idle dies hangs cut-off rolling-restart planned-restart restart-of-all scale)
  long_scenario(clients-${COLUMN} clients ${COLUMN})
  set_tests_properties(campaign-long/clients-${COLUMN} PROPERTIES RESOURCE_LOCK clients) # each has thirteen clients
endforeach()
long_scenario(clients-balancer clients dies hangs cut-off --balancer --rows java-sdk,go-sdk,go-sdk-5.1.2,python-sdk,node,rust)
long_scenario(clients-service clients unplugged --balancer silent --rows java-sdk,go-sdk,python-sdk,node)
long_scenario(faults ${FAULTS} --cycles 10)
long_scenario(faults-defaults ${FAULTS} --cycles 10 --defaults)
long_scenario(random random --minutes 3 --at-once 2)
long_scenario(regions regions --minutes 4)
long_scenario(healthy healthy 8)
long_scenario(failover failover --cycles 2)
long_scenario(lanes lanes)
long_scenario(identity identity)
foreach(SHARE RANGE 1 4)
  long_scenario(floods-${SHARE} floods ${SHARE}/4)
endforeach()
foreach(SHARE RANGE 1 8)
  long_scenario(troubles-${SHARE} troubles ${SHARE}/8 --at-once 4 --page build/troubles-tried-${SHARE}.md
                --set slowMasterStepsAside=false) # other tests share the cores
endforeach()
foreach(WHAT disk card processor)
  long_scenario(slow-${WHAT} half-dead ${WHAT} --short)
  set_tests_properties(campaign-long/slow-${WHAT} PROPERTIES RUN_SERIAL ON)
endforeach()
set_tests_properties(fault-long/flood PROPERTIES RUN_SERIAL ON)

# Each operation of the matrix is the test matrix/OPERATION, which renews its rows of MATRIX.md.
file(GLOB OPERATIONS CONFIGURE_DEPENDS server/campaign/operations/[a-z]*.py)
foreach(OPERATION ${OPERATIONS})
  cmake_path(GET OPERATION STEM OPERATION)
  string(REPLACE _ - OPERATION ${OPERATION})
  scenario_test(matrix/${OPERATION} "cluster;patient" ${RELEASE} matrix ${OPERATION} --at-once 2 --long --page ${TESTS}/server/campaign/MATRIX.md)
endforeach()

# e2e/parts/X.sh is e2e-long/X, and e2e/X if it has a short form. run.sh ends a part that hangs before ctest does, and shows where.
# Java ignores TMPDIR, and parts compare its output with ours.
set(CORE_PARTS java sdk commands clib access exchange restart kill cluster failover)
# The product promises a time in the long forms of these, or a client has a short timeout.
set(LONE_PARTS examples rate)
function(e2e_test FOLDER PART IS_QUICK LABEL)
  judged_test(${FOLDER}/${PART} env -u TMPDIR CROCKET=${RELEASE} CROCKET_E2E_RUN=${FOLDER}-${PART} CROCKET_E2E_QUICK=${IS_QUICK} ${TESTS}/e2e/run.sh ${PART}
              LABELS e2e ${LABEL} PROPERTIES WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} RESOURCE_GROUPS ports:1 ${ARGN})
endfunction()
file(GLOB PARTS CONFIGURE_DEPENDS e2e/parts/*.sh)
foreach(FILE ${PARTS})
  cmake_path(GET FILE STEM PART)
  if(PART IN_LIST LONE_PARTS)
    e2e_test(e2e-long ${PART} no patient RUN_SERIAL ON)
  else()
    e2e_test(e2e-long ${PART} no patient)
  endif()
  lines_of(SHORT_FORM ${FILE} "^quick_${PART}[(]")
  if(PART IN_LIST CORE_PARTS)
    e2e_test(e2e ${PART} yes core)
  elseif(SHORT_FORM)
    e2e_test(e2e ${PART} yes "")
  endif()
endforeach()
