//! Parses Kubernetes resource quantities.

/// Parses a Kubernetes quantity, such as `500m`, `16Gi` or `1e3`, into thousandths.
pub fn quantity(text: &str) -> Option<i128> {
    let end = text
        .find(|c: char| !c.is_ascii_digit() && c != '.' && c != '-' && c != '+')
        .unwrap_or(text.len());
    let (number, suffix) = text.split_at(end);
    // The bound exceeds any host's capacity, but is small enough that sums do not overflow.
    let thousandths = number.parse::<f64>().ok()? * factor(suffix)? * 1000.0;
    Some(thousandths.round().clamp(-1e24, 1e24) as i128)
}

/// Returns the multiplier for a quantity suffix.
fn factor(suffix: &str) -> Option<f64> {
    Some(match suffix {
        "" => 1.0,
        "n" => 1e-9,
        "u" => 1e-6,
        "m" => 1e-3,
        "k" => 1e3,
        "M" => 1e6,
        "G" => 1e9,
        "T" => 1e12,
        "P" => 1e15,
        "E" => 1e18,
        "Ki" => 2f64.powi(10),
        "Mi" => 2f64.powi(20),
        "Gi" => 2f64.powi(30),
        "Ti" => 2f64.powi(40),
        "Pi" => 2f64.powi(50),
        "Ei" => 2f64.powi(60),
        exponent if exponent.starts_with(['e', 'E']) => 10f64.powi(exponent[1..].parse().ok()?),
        _ => return None,
    })
}
