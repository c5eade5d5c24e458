# A conda environment in which scripts/quickstart and scripts/test need neither apt nor root (docs/installing.md):
#   micromamba create -f conf/environment.yml && micromamba activate paddock
name: paddock
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Tools
  - binutils
  - cmake >=3.25
  - gcc >=12
  - gxx >=12
  - git
  - ninja
  - ccache
  - python >=3.11,<3.14
  - pip
  # Libraries
  - cyrus-sasl
  - fmt
  - krb5
  - leveldb
  - libboost-devel >=1.81
  - libedit
  - libnghttp2
  - libseccomp
  - libxcrypt
  - nlohmann_json
  - openssl >=3
  - re2
  - snappy
  - spdlog >=1.12  # earlier packages bundle another fmt
  - xxhash
  - yaml
  - zlib
  # Tests
  - catch2
  - kazoo
  - pkg-config
  - pytest
  - pytest-xdist
  - pyyaml
