//! Checks that random numbers are the same on every machine. A simulated run in
//! `tests/e2e/tests/engine.rs` checks them in a browser.

use fwit_stats::random::RandomStream;

/// The expected hash on every machine.
const EXPECTED_HASH: u64 = include!("../../../tests/fixtures/random_hash.in");

/// The hash (FNV-1a over 64-bit words) of a thousand random numbers of each kind.
fn hash_random_numbers() -> u64 {
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    let mut eat = |bits: u64| hash = (hash ^ bits).wrapping_mul(0x0000_0100_0000_01b3);
    let mut stream = RandomStream::new(7, "wasm", 3);
    for _ in 0..1_000 {
        eat(stream.next_u64());
        eat(u64::from(stream.uniform_below(1_000)));
        eat(stream.uniform_unit().to_bits());
        eat(stream.exponential(2.0).to_bits());
        eat(stream.standard_normal().to_bits());
        eat(stream.lognormal(5.0, 0.7).to_bits());
    }
    hash
}

#[test]
fn random_numbers_are_the_same_on_every_platform() {
    assert_eq!(
        hash_random_numbers(),
        EXPECTED_HASH,
        "the generator changed: every seed now tells another story"
    );
}
