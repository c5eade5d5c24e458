# A conda environment in which scripts/quickstart and scripts/test need neither apt nor root (docs/installing.md):
#   micromamba create -f conf/environment.yml && micromamba activate paddock
name: paddock
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Tools
  - binutils
  - cmake >=4.4
  - gcc >=16
  - gxx >=16
  - git
  - ninja
  - ccache
  - python >=3.15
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
  - openjdk >=25
  - pkg-config
