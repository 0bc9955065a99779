//! Decides how much of a sweep runs. Plain `cargo test` tries a fixed sample of each.

/// Whether the sweeps run whole. `.ci/run` sets `AIC_TESTS=all`. A new record needs every case too.
pub fn is_whole() -> bool {
    let is_set = |name| std::env::var_os(name).is_some();
    ["AIC_TESTS", "UPDATE_BUNDLES", "UPDATE_CASES", "INSTA_UPDATE"].into_iter().any(is_set)
}
