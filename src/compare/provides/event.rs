//! What happens to something that is lost.

use std::fmt;

use crate::support::base::names::{count_of, some_of};

pub enum Event {
    Gone,
    /// Only these parts of a route remain.
    Narrowed(Vec<String>),
    Loses(Vec<String>),
    /// A volume loses only this entry, which is its node affinity.
    Moves(Vec<String>),
    LosesFlows(Vec<String>),
    Falls {
        from: String,
        to: String,
    },
    Unserved,
    NewImage {
        from: String,
        to: String,
    },
    Incomparable,
    /// A namespace is removed with these contents.
    RemovedWith(Vec<String>),
    Renumbered(Vec<String>),
    /// One of these hosts has the only copy of a volume.
    Leaves(Vec<String>),
    Refuses {
        pods: String,
        hosts: Vec<String>,
    },
}

impl Event {
    /// The input of an extent in `aic.accept`. This is a stored format: to reword a message, add an
    /// arm to `Display` instead.
    pub fn stored(&self) -> String {
        match self {
            Self::Gone | Self::Narrowed(_) => "no longer exists".into(),
            Self::Loses(items) | Self::Moves(items) => format!("loses {}", some_of(items)),
            Self::LosesFlows(flows) => match &flows[..] {
                [first, rest @ ..] if !rest.is_empty() => {
                    format!("loses {first} and {}", count_of(rest.len(), "more flow"))
                }
                _ => format!("loses {}", flows.concat()),
            },
            Self::Falls { from, to } => format!("falls from {from} to {to}"),
            Self::Unserved => "no longer leads to a pod that is known to serve it".into(),
            Self::NewImage { from, to } => {
                format!("changes from {from} to {to}, which may not read the stored data")
            }
            Self::Incomparable => "cannot be compared with its previous value".into(),
            Self::RemovedWith(contents) => format!("is removed, with {}", some_of(contents)),
            Self::Renumbered(moves) => format!(
                "change ({}); to keep them, restore their lines of the lock file, or run `aic \
                lock` on the old revision if it has none",
                some_of(moves)
            ),
            Self::Leaves(hosts) => format!(
                "may leave the cluster ({}) with the only copy, so copy the data first",
                some_of(hosts)
            ),
            Self::Refuses { pods, hosts } => {
                format!("may no longer accept {pods} ({})", some_of(hosts))
            }
        }
    }
}

/// The end of a sentence about the lost subject.
impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Narrowed(parts) => write!(f, "is narrowed to {}", some_of(parts)),
            Self::Moves(_) => f.write_str("moves to another node"),
            _ => f.write_str(&self.stored()),
        }
    }
}
