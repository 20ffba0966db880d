/** The licences of included software that comes without a licence file. Their texts are in texts/. */

export type Notice = readonly [
  license: 'Apache-2.0' | 'BSD-3-Clause' | 'ISC' | 'MIT' | 'MPL-2.0',
  ...copyright: string[],
];

const AWS: Notice = ['Apache-2.0', 'Amazon.com, Inc. or its affiliates'];

export const PACKAGES: Readonly<Record<string, Notice>> = {
  '@aws-sdk/credential-provider-http': AWS,
  '@aws-sdk/credential-provider-login': AWS,
  '@aws-sdk/nested-clients': AWS,
  'pg-types': ['MIT', '2014 Brian M. Carlson'],
  pgpass: ['MIT', '2013-2016 Hannes Hörl'],
  saxes: ['ISC', 'Contributors', 'Isaac Z. Schlueter and Contributors'],
  'yoga-layout': ['MIT', 'Meta Platforms, Inc. and affiliates'],
};

const FUTURES: Notice = ['MIT', '2016 Alex Crichton', '2017 The Tokio Authors'];
const NAPI: Notice = ['MIT', '2020 LongYinan', '2018 GitHub'];
const RUST: Notice = ['MIT', 'The Rust Project Developers'];
const TOKIO: Notice = ['MIT', 'Tokio Contributors'];

/** Rust crates. Where a crate offers a choice of licences, mts uses it under MIT. */
export const CRATES: Readonly<Record<string, Notice>> = {
  addr2line: ['MIT', '2016-2018 The gimli Developers'],
  adler2: ['MIT', 'Jonas Schievink'],
  bitflags: ['MIT', '2014 The Rust Project Developers'],
  'cfg-if': ['MIT', '2014 Alex Crichton'],
  ctor: ['MIT', 'Matt Mastracci'],
  futures: FUTURES,
  'futures-core': FUTURES,
  gimli: ['MIT', '2015 The Rust Project Developers'],
  hashbrown: ['MIT', "2016 Amanieu d'Antras"],
  highway: ['MIT', 'Nick Babcock'],
  libc: RUST,
  libloading: ['ISC', '2015 Simonas Kazlauskas'],
  lz4_flex: ['MIT', '2020 Pascal Seitz'],
  memchr: ['MIT', '2015 Andrew Gallant'],
  memory_units: ['MPL-2.0'],
  'mimalloc-safe': ['MIT', '2019 Octavian Oncescu', '2018-2025 Microsoft Corporation, Daan Leijen'],
  miniz_oxide: [
    'MIT',
    '2013-2014 RAD Game Tools and Valve Software',
    '2010-2014 Rich Geldreich and Tenacious Software LLC',
    '2017 Frommi',
    '2017-2024 oyvindln',
  ],
  napi: NAPI,
  'napi-sys': NAPI,
  'nohash-hasher': ['MIT', '2018 Parity Technologies (UK) Ltd.'],
  object: ['MIT', '2015 The Gimli Developers'],
  once_cell: ['MIT', 'Aleksey Kladov'],
  'pin-project-lite': ['MIT'],
  'reed-solomon-erasure': ['MIT', '2017 Darren Ldl', '2015, 2016 Nicolas Trangez', '2015 Klaus Post', '2015 Backblaze'],
  'rustc-demangle': ['MIT', '2014 Alex Crichton'],
  'rustc-hash': RUST,
  slab: ['MIT', '2019 Carl Lerche'],
  smallvec: ['MIT', '2018 The Servo Project Developers'],
  snap: ['BSD-3-Clause', '2011, The Snappy-Rust Authors. All rights reserved.'],
  std: RUST,
  tokio: TOKIO,
  'tokio-stream': TOKIO,
  'twox-hash': ['MIT', '2015 Jake Goulding'],
  'wasm-bindgen': ['MIT', '2014 Alex Crichton'],
  wee_alloc: ['MPL-2.0'],
};

const OF_ADDONS = ['std', 'adler2', 'bitflags', 'cfg-if', 'ctor', 'libc', 'memchr', 'napi-sys', 'object'];
const OF_NAPI_3 = [...OF_ADDONS, 'futures', 'nohash-hasher', 'pin-project-lite', 'rustc-hash', 'slab'];

/**
 * The crates of a package whose versions its binaries do not state. They are known from symbols, and from `cargo tree`
 * of the other crates.
 */
export const UNVERSIONED_CRATES: Readonly<Record<string, readonly string[]>> = {
  '@subspace/reed-solomon-erasure.wasm@0.2.5': [
    'std',
    'memory_units',
    'reed-solomon-erasure',
    'wasm-bindgen',
    'wee_alloc',
  ],
  'highwayhasher@0.4.4': [...OF_ADDONS, 'wasm-bindgen'],
  'lz4-napi@2.10.0': [...OF_NAPI_3, 'mimalloc-safe'],
  'snappy@7.4.4': [...OF_NAPI_3, 'tokio-stream'],
};
