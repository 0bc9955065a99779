//! Versions of charts, drivers and programs.
//!
//! They are ordered as in Semantic Versioning 2.0, but its grammar is too strict for versions such
//! as `580`, `575.57.08` and `v1.36`.

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    /// Without trailing zeros, so that `1.2` equals `1.2.0`.
    numbers: Vec<u32>,
    stage: Stage,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    PreRelease(Vec<Identifier>),
    Release,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Identifier {
    Number(u64),
    Text(String),
}

impl Identifier {
    fn parse(text: &str) -> Self {
        text.parse().map_or_else(|_| Self::Text(text.into()), Self::Number)
    }
}

impl Version {
    pub fn release(mut numbers: &[u32]) -> Self {
        while let [rest @ .., 0] = numbers {
            numbers = rest;
        }
        Self { numbers: numbers.to_vec(), stage: Stage::Release }
    }

    /// Reads `[v]NUMBERS[-PRERELEASE][+BUILD]`. A range such as `2.x` is not a version.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.strip_prefix('v').unwrap_or(text);
        let text = text.split_once('+').map_or(text, |(version, _build)| version);
        let (numbers, stage) = match text.split_once('-') {
            Some((_, "")) => return None,
            Some((numbers, suffix)) => {
                (numbers, Stage::PreRelease(suffix.split('.').map(Identifier::parse).collect()))
            }
            None => (text, Stage::Release),
        };

        let numbers: Vec<u32> =
            numbers.split('.').map(str::parse).collect::<Result<_, _>>().ok()?;
        Some(Self { stage, ..Self::release(&numbers) })
    }

    /// The oldest version that satisfies a requirement such as `0.4`, `>= 0.4` or `0.4.x`.
    pub fn minimum_of(requirement: &str) -> Option<Self> {
        let first = requirement.split(',').next()?.trim_start_matches([' ', '>', '=']).trim_end();
        Self::parse(&first.replace(['x', '*'], "0"))
    }

    pub fn major(&self) -> u32 {
        self.number(0)
    }

    pub fn minor(&self) -> u32 {
        self.number(1)
    }

    pub fn number(&self, position: usize) -> u32 {
        self.numbers.get(position).copied().unwrap_or(0)
    }

    /// Whether this version is older than one from a table of `aic` or of its library.
    pub fn is_before(&self, other: &str) -> bool {
        Self::parse(other).is_some_and(|other| *self < other)
    }
}

#[cfg(test)]
mod tests {
    use super::Version;

    /// The pre-releases are the example in section 11 of Semantic Versioning 2.0.
    #[test]
    fn versions_are_ordered() {
        let texts = "1.0.0-alpha 1.0.0-alpha.1 1.0.0-alpha.beta 1.0.0-beta.2 1.0.0-beta.11 \
            1.0.0-rc.1 1 v1.0.1+k3s1 580.9 580.10.08";
        let versions = Vec::from_iter(texts.split(' ').map(|text| Version::parse(text).unwrap()));
        assert!(versions.is_sorted_by(|a, b| a < b));
    }

    #[test]
    fn other_texts_are_refused() {
        for text in ["", "v", "2.x", "1..2", "1.2-", "^1.2", "latest", "1.99999999999"] {
            assert_eq!(Version::parse(text), None, "{text}");
        }
    }
}
