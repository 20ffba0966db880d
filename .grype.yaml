# Known vulnerabilities that do not affect mts, each with the reason.
ignore:
  # SmallVec::insert_many is not among the functions of @subspace/reed-solomon-erasure.wasm.
  - vulnerability: GHSA-43w2-9j62-hq99
    package: { name: smallvec, version: 0.6.10 }
