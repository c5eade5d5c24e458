# The simulator of recipes: the world of tests/sim with programs of the real client in it.
file(GLOB recipe_sim_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cpp")
add_executable(recipe_sim ${recipe_sim_sources})
target_precompile_headers(recipe_sim REUSE_FROM paddock_pch_asio)
paddock_unity(recipe_sim)
paddock_large_units(recipe_sim)
paddock_export_path(recipe_sim PRIVATE tests/recipe_sim)
paddock_link(recipe_sim PRIVATE client/recipes client)
target_link_libraries(recipe_sim PRIVATE paddock_sim)

paddock_add_test(NAME recipe_sim COMMAND recipe_sim --seeds 1..200)
set_tests_properties(recipe_sim PROPERTIES LABELS sim TIMEOUT 900)
if(NOT PADDOCK_SANITIZE)  # there `client_programs` are built, which meet real servers
  set_property(TEST recipe_sim APPEND PROPERTY LABELS recipes)
endif()

paddock_add_test(NAME recipe_sim_new_seeds COMMAND ${PADDOCK_PYTHON} "${CMAKE_SOURCE_DIR}/scripts/soak" --new-recipes 500 --sim $<TARGET_FILE:recipe_sim>)
set_tests_properties(recipe_sim_new_seeds PROPERTIES LABELS sim TIMEOUT 1800 RUN_SERIAL ON)
