//! What happens to something that is lost.

use std::fmt;

use crate::support::base::names::{count_of, list_of, some_of};

pub enum Event {
    Gone,
    /// Only these parts of a route remain.
    Narrowed(Vec<String>),
    Loses(Vec<String>),
    /// A volume loses only this entry, which is its node affinity.
    Moves(Vec<String>),
    /// These entries of a volume's StorageClass change.
    Reclassed(Vec<String>),
    LosesClients {
        lost: Vec<String>,
        admitted: Vec<String>,
    },
    LosesFlows(Vec<Flow>),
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
    /// `how` ends the sentence, and is part of the extent. `remedy` is the edit that avoids this.
    Changes {
        how: String,
        remedy: Option<String>,
    },
}

impl Event {
    /// Whether the bundles show the loss, and not only a risk of it.
    pub fn is_certain(&self) -> bool {
        !matches!(
            self,
            Self::NewImage { .. } | Self::Incomparable | Self::Leaves(_) | Self::Refuses { .. }
        )
    }

    /// The input of an extent in `aic.accept`. This is a stored format: to reword a message, add an
    /// arm to `Display` instead.
    pub fn stored(&self) -> String {
        match self {
            Self::Gone | Self::Narrowed(_) => "no longer exists".into(),
            Self::Loses(items)
            | Self::Moves(items)
            | Self::Reclassed(items)
            | Self::LosesClients { lost: items, .. } => format!("loses {}", some_of(items)),
            Self::LosesFlows(flows) => stored_flows(flows),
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
            Self::Changes { how, .. } => how.clone(),
        }
    }
}

/// The end of a sentence about the lost subject.
impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Narrowed(parts) => write!(f, "is narrowed to {}", some_of(parts)),
            Self::NewImage { .. } => write!(f, "{} if its format has changed", self.stored()),
            Self::Moves(_) => f.write_str("moves to another node"),
            Self::LosesFlows(flows) => f.write_str(&shown_flows(flows)),
            Self::Reclassed(_) => {
                write!(f, "{} in the design, but no command moves the existing data", self.stored())
            }
            Self::LosesClients { admitted, .. } => {
                write!(f, "{}, unless they are in {}", self.stored(), list_of(admitted, "or"))
            }
            Self::Renumbered(moves) => write!(
                f,
                "change ({}); to keep them, revert any edit of them, and restore their lines of \
                 the lock file, or run `aic lock` on the old revision if it has none",
                some_of(moves)
            ),
            Self::Changes { how, remedy: Some(edit) } => write!(f, "{how}; to keep it, {edit}"),
            _ => f.write_str(&self.stored()),
        }
    }
}

/// A connection that only the old revision allows.
pub struct Flow {
    pub ends: String,
    /// The first port that was found to be lost, such as `TCP 443`.
    pub port: String,
    /// What is lost, if `port` is only a sample.
    pub extent: Option<&'static str>,
}

impl Flow {
    pub fn stored(&self) -> String {
        format!("{} ({})", self.ends, self.port)
    }

    pub fn shown(&self) -> String {
        // A range is tried at its first address.
        let ends = self.ends.split(" → ").map(|end| match end.parse::<std::net::Ipv4Addr>() {
            Ok(address) if address.octets()[3] == 0 => format!("the range from {end}"),
            _ => end.to_owned(),
        });
        format!("{} ({})", Vec::from_iter(ends).join(" → "), self.extent.unwrap_or(&self.port))
    }
}

fn shown_flows(flows: &[Flow]) -> String {
    const MAX_SHOWN: usize = 3;

    let mut items = Vec::from_iter(flows.iter().take(MAX_SHOWN).map(Flow::shown));
    if flows.len() > MAX_SHOWN {
        items.push(count_of(flows.len() - MAX_SHOWN, "more flow"));
    }
    format!("loses {}", list_of(&items, "and"))
}

fn stored_flows(flows: &[Flow]) -> String {
    let first = flows.first().map(Flow::stored).unwrap_or_default();
    match flows.len() {
        0 | 1 => format!("loses {first}"),
        count => format!("loses {first} and {}", count_of(count - 1, "more flow")),
    }
}
