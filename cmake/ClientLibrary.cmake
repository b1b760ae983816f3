# libcrocket, the C client library: libcrocket.so and libcrocket.a, and how pkg-config and CMake find them. Both have only the functions of
# crocket.h as global symbols, so nothing collides with an application.
set(CLIENT_MODULES client wire model message net os base)
foreach(MODULE sdk ${CLIENT_MODULES})
  set_target_properties(crocket_${MODULE} PROPERTIES POSITION_INDEPENDENT_CODE ON)
endforeach()

set(EXPORTS ${CMAKE_SOURCE_DIR}/src/sdk/crocket.map)
add_library(crocket_shared SHARED $<TARGET_OBJECTS:crocket_sdk>)
crocket_target(crocket_shared)
# Its threads and handlers stay, so it cannot be unloaded.
target_link_options(crocket_shared PRIVATE -Wl,--version-script=${EXPORTS} -Wl,--no-undefined-version -Wl,-z,nodelete ${CROCKET_LIBRARY_OPTIONS})
target_link_libraries(crocket_shared PRIVATE crocket_client)
set_target_properties(crocket_shared PROPERTIES OUTPUT_NAME crocket VERSION 1.${PROJECT_VERSION} SOVERSION 1 LINKER_LANGUAGE C
                                                LINK_DEPENDS ${EXPORTS})

# One object with what the library needs of the other modules.
set(ALL_IN_ONE ${CMAKE_BINARY_DIR}/generated/libcrocket.o)
set(CLIENT_ARCHIVE ${CMAKE_BINARY_DIR}/libcrocket.a)
set(CLIENT_ARCHIVES "")
foreach(MODULE ${CLIENT_MODULES})
  list(APPEND CLIENT_ARCHIVES $<TARGET_FILE:crocket_${MODULE}>)
endforeach()
set(MERGE -r -nostdlib)
find_program(LD_BFD ld.bfd) # others lose symbols here when they optimise
if(LD_BFD)
  list(APPEND MERGE -fuse-ld=bfd)
endif()
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
  list(APPEND MERGE -O2 -flinker-output=nolto-rel)
endif()
add_custom_command(
  OUTPUT ${CLIENT_ARCHIVE} COMMENT "Linking C static library libcrocket.a" VERBATIM COMMAND_EXPAND_LISTS
  DEPENDS crocket_sdk ${CLIENT_ARCHIVES} $<TARGET_OBJECTS:crocket_sdk>
  COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/generated
  COMMAND ${CMAKE_COMMAND} -E rm -f ${CLIENT_ARCHIVE}
  COMMAND ${CMAKE_C_COMPILER} ${MERGE} -o ${ALL_IN_ONE} $<TARGET_OBJECTS:crocket_sdk> -Wl,--start-group ${CLIENT_ARCHIVES} -Wl,--end-group
  COMMAND ${CMAKE_OBJCOPY} --wildcard --keep-global-symbol=crocket_* ${ALL_IN_ONE}
  COMMAND ${CMAKE_AR} rcs ${CLIENT_ARCHIVE} ${ALL_IN_ONE})
add_custom_target(crocket_archive ALL DEPENDS ${CLIENT_ARCHIVE})

# ---- installing ----

# Paths in these files begin at their own place, so that the folder can be moved.
function(up_from DIR OUT)
  file(RELATIVE_PATH UP /${DIR} /)
  string(REGEX REPLACE "/$" "" UP "${UP}")
  set(${OUT} ${UP} PARENT_SCOPE)
endfunction()
string(REPLACE system:: "" CLIENT_LIBRARIES_LIST "${UNPACKERS}")
list(PREPEND CLIENT_LIBRARIES_LIST ssl crypto deflate)
set(CLIENT_LIBRARIES "")
foreach(LIBRARY ${CLIENT_LIBRARIES_LIST})
  list(JOIN ${LIBRARY}_LINK_NAMES " -l" NAMES)
  string(APPEND CLIENT_LIBRARIES "-l${NAMES} ")
endforeach()
string(APPEND CLIENT_LIBRARIES -lpthread)
list(APPEND CLIENT_LIBRARIES_LIST pthread)

include(GNUInstallDirs)
up_from(${CMAKE_INSTALL_LIBDIR}/pkgconfig UP_FROM_PC)
up_from(${CMAKE_INSTALL_LIBDIR}/cmake/crocket UP_FROM_CMAKE)
configure_file(packaging/lib/crocket.pc.in ${CMAKE_BINARY_DIR}/generated/crocket.pc @ONLY)
configure_file(packaging/lib/crocketConfig.cmake.in ${CMAKE_BINARY_DIR}/generated/crocketConfig.cmake @ONLY)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(${CMAKE_BINARY_DIR}/generated/crocketConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(TARGETS crocket_shared LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(FILES ${CLIENT_ARCHIVE} DESTINATION ${CMAKE_INSTALL_LIBDIR})
install(FILES include/crocket/crocket.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/crocket)
install(FILES ${CMAKE_BINARY_DIR}/generated/crocket.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
install(FILES ${CMAKE_BINARY_DIR}/generated/crocketConfig.cmake ${CMAKE_BINARY_DIR}/generated/crocketConfigVersion.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/crocket)
