//! Derives constants from a pinned version, so that it is written only once.

/// Puts a prefix before a constant string. `concat!` accepts only literals.
macro_rules! prefixed {
    ($prefix:literal, $text:expr) => {{
        const BYTES: [u8; $prefix.len() + $text.len()] =
            $crate::support::versions::derived::join($prefix, $text);
        match std::str::from_utf8(&BYTES) {
            Ok(text) => text,
            Err(_) => unreachable!(),
        }
    }};
}
pub(super) use prefixed;

pub(super) const fn join<const N: usize>(head: &str, tail: &str) -> [u8; N] {
    let mut bytes = [0; N];
    let (start, end) = bytes.split_at_mut(head.len());
    start.copy_from_slice(head.as_bytes());
    end.copy_from_slice(tail.as_bytes());
    bytes
}

/// Turns `v1.2.3` into `v1.2`.
pub(super) const fn without_patch(version: &str) -> &str {
    let mut end = version.len() - 1;
    while version.as_bytes()[end] != b'.' {
        end -= 1;
    }
    version.split_at(end).0
}
