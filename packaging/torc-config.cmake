# find_package(torc) reads this file. It defines the target torc::torc, the shared libtorc.
get_filename_component(_torc_lib "${CMAKE_CURRENT_LIST_DIR}" REALPATH)
get_filename_component(_torc_lib "${_torc_lib}/../.." ABSOLUTE)
get_filename_component(_torc_include "${_torc_lib}/../include" ABSOLUTE)
if(NOT TARGET torc::torc)
  add_library(torc::torc SHARED IMPORTED)
  set_target_properties(torc::torc PROPERTIES
    IMPORTED_LOCATION "${_torc_lib}/libtorc.so.0"
    INTERFACE_INCLUDE_DIRECTORIES "${_torc_include}")
endif()
unset(_torc_lib)
unset(_torc_include)
