# librocketmq.so: takes the place of RocketMQ's C++ client for programs that use its C functions. It contains libcrocket, so that one file
# replaces another.
get_target_property(SDK_SOURCES crocket_sdk SOURCES)
set(ROCKETMQ_SOURCES ${SDK_SOURCES})
list(FILTER ROCKETMQ_SOURCES INCLUDE REGEX "/sdk/librocketmq/")
list(FILTER SDK_SOURCES EXCLUDE REGEX "/sdk/librocketmq/")
set_target_properties(crocket_sdk PROPERTIES SOURCES "${SDK_SOURCES}")

set(ROCKETMQ_EXPORTS ${CMAKE_SOURCE_DIR}/src/sdk/librocketmq/rocketmq.map)
add_library(rocketmq_shared SHARED ${ROCKETMQ_SOURCES} $<TARGET_OBJECTS:crocket_sdk>)
crocket_target(rocketmq_shared)
target_include_directories(rocketmq_shared PRIVATE ${CMAKE_SOURCE_DIR}/include)
# Its threads and handlers stay, so it cannot be unloaded.
target_link_options(rocketmq_shared PRIVATE -Wl,--version-script=${ROCKETMQ_EXPORTS} -Wl,-z,nodelete ${CROCKET_LIBRARY_OPTIONS})
target_link_libraries(rocketmq_shared PRIVATE crocket_client)
set_target_properties(rocketmq_shared PROPERTIES OUTPUT_NAME rocketmq LINKER_LANGUAGE C LINK_DEPENDS ${ROCKETMQ_EXPORTS})
install(TARGETS rocketmq_shared LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR})
