include(harness/runner/schedule.cmake)

# tests/sim/simdisk: a disk in memory that loses, fails and runs full.
file(GLOB SIMDISK_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/simdisk/*.c)
add_library(simdisk STATIC ${SIMDISK_SOURCES})
crocket_target(simdisk)
target_include_directories(simdisk PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(simdisk PUBLIC crocket_os)

# Where the sources are, for tests that read them. Only this file knows it: a compiler cache serves all checkouts with the others.
add_library(sources STATIC sources.c)
crocket_target(sources)
set_source_files_properties(sources.c PROPERTIES COMPILE_DEFINITIONS "CROCKET_SOURCE_DIR=\"${CMAKE_SOURCE_DIR}\";CROCKET_CMAKE=\"${CMAKE_COMMAND}\"")

# tests/unit/MODULE/test_X.c becomes the test MODULE/test_X. All tests of a module are one program, MODULE_tests, whose argument says which one
# runs. The target MODULE_test_X, built on request, has that test alone.
find_library(CMOCKA cmocka REQUIRED)
# Tests with a program of their own: they replace functions (the clock, mostly), link other sources or read their own program.
set(OWN_PROGRAM broker_test_clock broker_test_moved_queues broker_test_no_memory broker_test_static_topic cli_test_output_texts cli_test_store_import sdk_test_librocketmq
                sdk_test_even_load sdk_test_order sdk_test_what_if serve_test_grpc_face serve_test_ha_replica serve_test_no_memory serve_test_proxy_metadata
                serve_test_renewal service_test_lite service_test_old_store service_test_positions store_test_store
                base_test_pages sdk_test_packs_under_faults sdk_test_pops_in_flight store_test_read_faults sdk_test_key_order sdk_test_slow_tasks
                sdk_test_slow_pops)

# unit_program(TARGET MODULE ARGUMENT...): the arguments are those of add_executable.
function(unit_program TARGET MODULE)
  add_executable(${TARGET} ${ARGN})
  crocket_target(${TARGET})
  target_include_directories(${TARGET} PRIVATE ${CMAKE_SOURCE_DIR}/tests)
  set(LIBRARY crocket_${MODULE})
  if(MODULE STREQUAL broker) # asked through its Remoting face
    set(LIBRARY crocket_serve)
  elseif(MODULE STREQUAL service) # the broker's services, called directly
    set(LIBRARY crocket_broker)
  endif()
  target_link_libraries(${TARGET} PRIVATE simdisk sources ${LIBRARY} ${CMOCKA})
endfunction()

file(GLOB UNIT_MODULES CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/unit ${CMAKE_CURRENT_SOURCE_DIR}/unit/*/)
foreach(MODULE ${UNIT_MODULES})
  file(GLOB UNIT_TESTS CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${MODULE}/test_*.c)
  if(NOT UNIT_TESTS)
    continue()
  endif()
  set(SHARED_PROGRAM "")
  set(TABLE "")
  set(OWN "")
  foreach(SOURCE ${UNIT_TESTS})
    get_filename_component(TEST ${SOURCE} NAME_WE)
    set(TARGET ${MODULE}_${TEST})
    if(${TARGET} IN_LIST OWN_PROGRAM)
      unit_program(${TARGET} ${MODULE} ${SOURCE})
      list(APPEND OWN ${TARGET})
      judged_test(${MODULE}/${TEST} ${TARGET})
    else()
      list(APPEND SHARED_PROGRAM ${SOURCE})
      string(APPEND TABLE "TEST(${TEST})\n")
      set_source_files_properties(${SOURCE} PROPERTIES COMPILE_OPTIONS "-Dmain=run_${TEST};-include;unit/entry.h")
      unit_program(${TARGET} ${MODULE} EXCLUDE_FROM_ALL ${SOURCE} unit/moving_clock.c)
      target_link_options(${TARGET} PRIVATE -Wl,--defsym=main=run_${TEST} -Wl,--wrap=waker_wait)
      judged_test(${MODULE}/${TEST} $<TARGET_FILE:${MODULE}_tests> ${TEST})
    endif()
  endforeach()
  file(CONFIGURE OUTPUT tables/${MODULE}/table.h CONTENT "${TABLE}" @ONLY)
  unit_program(${MODULE}_tests ${MODULE} unit/main.c unit/moving_clock.c ${SHARED_PROGRAM})
  target_link_options(${MODULE}_tests PRIVATE -Wl,--wrap=waker_wait)
  target_include_directories(${MODULE}_tests PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/tables/${MODULE})
  if(OWN)
    add_dependencies(${MODULE}_tests ${OWN})
  endif()
endforeach()
target_link_options(broker_test_no_memory PRIVATE -Wl,--wrap=calloc)
target_link_options(serve_test_no_memory PRIVATE
                    -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=arena_alloc,--wrap=arena_calloc,--wrap=arena_strz,--wrap=arena_str,--wrap=arena_printf)
target_link_options(serve_test_renewal PRIVATE -Wl,--wrap=backend_client_gone,--wrap=backend_find_consumer)
target_link_options(broker_test_static_topic PRIVATE -Wl,--wrap=refuse)
foreach(TARGET sdk_test_even_load sdk_test_order sdk_test_packs_under_faults sdk_test_pops_in_flight sdk_test_key_order sdk_test_slow_tasks
                sdk_test_slow_pops)
  target_link_options(${TARGET} PRIVATE -Wl,--wrap=connect,--wrap=epoll_wait,--wrap=thread_sleep_ms,--wrap=host_random)
endforeach()
target_sources(store_test_read_faults PRIVATE unit/moving_clock.c)
target_link_options(store_test_read_faults PRIVATE -Wl,--wrap=waker_wait)
target_sources(sdk_test_librocketmq PRIVATE ${ROCKETMQ_SOURCES}) # which are in no other library
target_sources(sdk_test_what_if PRIVATE ${CMAKE_SOURCE_DIR}/src/cli/plan/what_if_producers.c ${CMAKE_SOURCE_DIR}/src/cli/plan/what_if_cluster.c
                                        ${CMAKE_SOURCE_DIR}/src/broker/loop/overload.c ${CMAKE_SOURCE_DIR}/src/controller/aside.c)
set(SERVICE_PROGRAMS service_tests ${OWN_PROGRAM})
list(FILTER SERVICE_PROGRAMS INCLUDE REGEX "^service_")
list(TRANSFORM SERVICE_PROGRAMS REPLACE "(.+)" "$<TARGET_FILE:\\1>")
list(JOIN SERVICE_PROGRAMS "," SERVICE_PROGRAMS)
judged_test(service/no_protocol ${CMAKE_COMMAND} -DNM=${CMAKE_NM} -DPROGRAMS=${SERVICE_PROGRAMS}
            -P ${CMAKE_CURRENT_SOURCE_DIR}/unit/service/no_protocol.cmake)

judged_test(check-includes ${CMAKE_CURRENT_SOURCE_DIR}/unit/test_check_includes.sh)
judged_test(check-translations ${CMAKE_SOURCE_DIR}/tools/check-translations)
judged_test(check-role ${CMAKE_SOURCE_DIR}/tools/check-role)
judged_test(check-troubles ${CMAKE_SOURCE_DIR}/tools/check-troubles)
judged_test(check-mistakes ${CMAKE_CURRENT_SOURCE_DIR}/harness/mutants/run.py --places)

# tests/unit/fuzz/fuzz_X.c: with CROCKET_FUZZ a libFuzzer program, otherwise a test that replays the seeds of tests/unit/fuzz/corpus/X.
file(GLOB FUZZ_TARGETS CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/fuzz/fuzz_*.c)
if(NOT (RAFT_FITS AND CROCKET_CONTROLLER))
  list(FILTER FUZZ_TARGETS EXCLUDE REGEX "fuzz_raft")
endif()
foreach(SOURCE ${FUZZ_TARGETS})
  get_filename_component(TARGET ${SOURCE} NAME_WE)
  string(REPLACE fuzz_ "" WHAT ${TARGET})
  if(CROCKET_FUZZ)
    add_executable(${TARGET} ${SOURCE})
    target_link_options(${TARGET} PRIVATE -fsanitize=fuzzer)
  else()
    add_executable(${TARGET} ${SOURCE} unit/fuzz/replay.c)
    judged_test(fuzz/${WHAT} ${TARGET} ${CMAKE_CURRENT_SOURCE_DIR}/unit/fuzz/corpus/${WHAT})
  endif()
  crocket_target(${TARGET})
  target_include_directories(${TARGET} PRIVATE ${CMAKE_SOURCE_DIR}/tests)
  target_link_libraries(${TARGET} PRIVATE simdisk crocket_sdk crocket_admin crocket_serve crocket_filtersrv)
endforeach()
file(GLOB HANDLERS_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/fuzz/handlers/*.c)
target_sources(fuzz_handlers PRIVATE ${HANDLERS_SOURCES})
target_link_options(fuzz_handlers PRIVATE -Wl,--wrap=connect -Wl,--wrap=getaddrinfo)
target_link_options(fuzz_http_client PRIVATE -Wl,--wrap=net_stream_open)
target_link_options(fuzz_saved_journal PRIVATE -Wl,--wrap=fs_real)
target_link_options(fuzz_trace PRIVATE -Wl,--wrap=rmq_find_key)
target_link_libraries(fuzz_mirror PRIVATE crocket_mirror)
target_link_libraries(fuzz_bodies PRIVATE crocket_cli)
if(TARGET fuzz_raft)
  target_include_directories(fuzz_raft SYSTEM PRIVATE ${RAFT_INCLUDE})
  target_link_libraries(fuzz_raft PRIVATE ${LIBRAFT})
endif()
target_compile_options(fuzz_answers PRIVATE -Wno-missing-prototypes) # __wrap_NAME
target_link_options(fuzz_answers PRIVATE -Wl,--wrap=connect -Wl,--wrap=epoll_wait -Wl,--wrap=thread_sleep_ms)

# tests/bench/*.c: measuring programs, built on request (target bench_programs), never run as tests.
file(GLOB BENCH_PROGRAMS CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/bench/*.c)
add_custom_target(bench_programs)
foreach(SOURCE ${BENCH_PROGRAMS})
  get_filename_component(TARGET ${SOURCE} NAME_WE)
  add_executable(${TARGET} EXCLUDE_FROM_ALL ${SOURCE})
  crocket_target(${TARGET})
  target_link_libraries(${TARGET} PRIVATE crocket_serve)
  add_dependencies(bench_programs ${TARGET})
endforeach()
file(GLOB SCALE_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/bench/scale/*.c)
add_executable(scale_bench EXCLUDE_FROM_ALL ${SCALE_SOURCES})
crocket_target(scale_bench)
target_link_libraries(scale_bench PRIVATE crocket_store)
add_dependencies(bench_programs scale_bench)

# tests/sim/model: a broker on a simulated machine against a naive model (./dev search model).
file(GLOB MODEL_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/model/*.c)
add_executable(model ${MODEL_SOURCES})
crocket_target(model)
target_link_libraries(model PRIVATE simdisk crocket_serve)
foreach(PART 0 1 2 3)
  math(EXPR FIRST "1 + ${PART} * 400")
  judged_test(model/${PART} model --share 100 ${FIRST})
endforeach()
# What they found once: a timed message at a place of the log of which the timer log had an older unit.
foreach(SEED 2642 7918)
  judged_test(model/seed-${SEED} model --seed ${SEED})
endforeach()

# tests/sim/deliveries: consumers of the SDKs that crash, hang and come back, in the same world.
file(GLOB DELIVERIES_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/deliveries/*.c)
add_executable(deliveries ${DELIVERIES_SOURCES} sim/model/world.c sim/model/sim_os.c)
crocket_target(deliveries)
target_include_directories(deliveries PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/sim/model)
target_link_libraries(deliveries PRIVATE simdisk crocket_serve)
judged_test(deliveries/seeds deliveries --share 150)
judged_test(deliveries/cases deliveries --cases)

# tests/sim/group: controllers and brokers on simulated machines (./dev search group). What the C library would do for the server is done by
# os.c. ThreadSanitizer does not follow a thread that changes its stack.
if(RAFT_FITS AND NOT CROCKET_TSAN)
  file(GLOB GROUP_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/group/*.c)
  add_executable(group ${GROUP_SOURCES} ${SIMDISK_SOURCES})
  crocket_target(group)
  target_compile_options(group PRIVATE -Wno-missing-prototypes -O2) # __wrap_NAME
  target_include_directories(group PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(group PRIVATE crocket_serve)
  # Allocations of the server may fail (failing_call.c), those of the simulation may not.
  foreach(NAME malloc calloc realloc strdup)
    target_compile_definitions(group PRIVATE ${NAME}=__real_${NAME})
    target_link_options(group PRIVATE -Wl,--wrap=${NAME})
  endforeach()
  foreach(NAME clock_gettime nanosleep usleep _exit poll epoll_wait epoll_ctl eventfd recv send sendfile read write shutdown close pthread_mutex_lock
               pthread_mutex_unlock pthread_rwlock_rdlock
               pthread_rwlock_wrlock pthread_rwlock_unlock pthread_cond_wait pthread_cond_timedwait pthread_cond_signal
               pthread_cond_broadcast rmq_broker_config rmq_table rmq_table_changes rmq_ha_status rmq_cluster rmq_members
               rmq_advance rmq_merge_discards rmq_written_offset rmq_return_table replica_sets_apply raft_group_is_sure
               replicas_await_members rmq_oldest_waiting rmq_record_at timers_open)
    target_link_options(group PRIVATE -Wl,--wrap=${NAME})
  endforeach()
  judged_test(group/days group --share 30)
  judged_test(group/cases group --share --cases 2)
  foreach(WHAT none kill stop power failover handover)
    judged_test(group/failures-${WHAT} group --failures --places --share ${WHAT} PROPERTIES TIMEOUT 3600)
  endforeach()
endif()

# tests/server/fault: drives the real process through deaths and losses of power ("./dev search kill", target fault_kill).
file(GLOB FAULT_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/server/fault/*.c)
add_executable(fault_kill EXCLUDE_FROM_ALL ${FAULT_SOURCES})
crocket_target(fault_kill)
target_include_directories(fault_kill PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(fault_kill PRIVATE crocket_sdk crocket_admin crocket_serve)

# tests/server/crowd: thousands of clients that do not behave ("./dev search crowd", target crowd)
set(FAULT ${CMAKE_CURRENT_SOURCE_DIR}/server/fault)
file(GLOB CROWD_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/server/crowd/*.c)
add_executable(crowd EXCLUDE_FROM_ALL ${CROWD_SOURCES} ${FAULT}/server.c)
crocket_target(crowd)
target_include_directories(crowd PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(crowd PRIVATE crocket_client)

# tests/server/cluster: what the scenarios of tests/server/campaign need in C, and the test of the checker of histories.
set(CLUSTER ${CMAKE_CURRENT_SOURCE_DIR}/server/cluster)
add_executable(cluster_load EXCLUDE_FROM_ALL ${CLUSTER}/load.c ${CLUSTER}/clients.c ${CLUSTER}/operators.c ${CLUSTER}/history.c ${FAULT}/packer.c)
crocket_target(cluster_load)
target_include_directories(cluster_load PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(cluster_load PRIVATE crocket_sdk)
add_executable(cluster_senders ${CLUSTER}/senders.c)
crocket_target(cluster_senders)
target_link_libraries(cluster_senders PRIVATE crocket_sdk)
add_executable(cluster_burst ${CLUSTER}/burst.c)
crocket_target(cluster_burst)
target_link_libraries(cluster_burst PRIVATE crocket_sdk)
add_executable(clib_failover EXCLUDE_FROM_ALL ${CMAKE_CURRENT_SOURCE_DIR}/e2e/clib/failover.c)
target_include_directories(clib_failover PRIVATE ${CMAKE_SOURCE_DIR}/include)
target_compile_definitions(clib_failover PRIVATE _GNU_SOURCE)
target_link_libraries(clib_failover PRIVATE crocket_shared pthread)
add_library(stepped_clock MODULE EXCLUDE_FROM_ALL ${CLUSTER}/stepped_clock.c)
target_compile_options(stepped_clock PRIVATE -D_GNU_SOURCE -Wall -Wextra) # no sanitizer: it is loaded into any server
target_link_libraries(stepped_clock PRIVATE ${CMAKE_DL_LIBS})
add_executable(far_line ${CLUSTER}/far_line.c)
crocket_target(far_line)
target_link_libraries(far_line PRIVATE crocket_os)
add_executable(cluster_test_history ${CLUSTER}/test_history.c ${CLUSTER}/history.c)
crocket_target(cluster_test_history)
target_include_directories(cluster_test_history PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(cluster_test_history PRIVATE crocket_base ${CMOCKA})
judged_test(cluster/history cluster_test_history)
judged_test(cluster/results python3 -B -m doctest ${CMAKE_CURRENT_SOURCE_DIR}/server/campaign/results.py)
# Each row of troubles.def has a kind in the scenario, or a reason in page.py.
judged_test(cluster/troubles-tried python3 -B -c "from server.campaign.troubles import KINDS, page\nexit(page.missing(KINDS.values()) or 0)")
set_tests_properties(cluster/troubles-tried PROPERTIES ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}:${CMAKE_SOURCE_DIR}/tools)

include(harness/runner/with_servers.cmake)
include(harness/runner/long_jobs.cmake)
