add_executable(paddock main.cpp)
target_precompile_headers(paddock REUSE_FROM paddock_pch_std)
paddock_link(paddock PRIVATE client/program/agent/port client/program/shell client/program/offline)
include(PaddockManuals)
