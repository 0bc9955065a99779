//! Data read from the host inventories and cable lists that a design references.

use crate::support::base::Span;
use crate::support::base::sheet::Cell;

use super::HostId;

/// An error in an inventory or cable list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowFault {
    /// The span of the row or cell, followed by related spans.
    pub at: Vec<Span>,
    /// The error message.
    pub message: String,
    /// The suggested fix.
    pub help: String,
}

impl RowFault {
    /// Creates an error with one span.
    pub fn new(at: Span, message: impl Into<String>, help: impl Into<String>) -> Self {
        Self { at: vec![at], message: message.into(), help: help.into() }
    }

    /// Adds the span of a conflicting entry.
    #[must_use]
    pub fn and(mut self, other: impl Into<Option<Span>>) -> Self {
        self.at.extend(other.into());
        self
    }
}

/// Errors and unmatched entries in a design's inventories and cable lists.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Lists {
    /// Errors in inventories.
    pub inventory: Vec<RowFault>,
    /// Parse errors in cable lists.
    pub cabling: Vec<RowFault>,
    /// The name cells of inventory rows that match no host.
    pub strangers: Vec<Cell>,
    /// The names and addresses in rows that match no host. Each address is reserved for a switch or
    /// PDU with that name.
    pub taken: Vec<(String, std::net::IpAddr)>,
    /// The hosts that are missing from all inventories.
    pub unlisted: Vec<HostId>,
}

/// An installed cable from a cable list.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CableRow {
    /// The two ends, in any order.
    pub ends: [CableEnd; 2],
    /// The rate in megabits per second.
    pub rate: Option<u32>,
    /// The medium, length and label.
    pub made: Made,
    /// The span of the row.
    pub at: Span,
}

/// One end of an installed cable.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CableEnd {
    /// The name of the host or switch.
    pub device: String,
    /// The port name as written in the list.
    pub port: String,
    /// The rack name and rack unit of the device.
    pub place: Option<(String, i64)>,
}

/// The known physical properties of an installed cable.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Made {
    /// The name of the medium.
    pub medium: Option<String>,
    /// The cable length.
    pub centimetres: Option<u32>,
    /// The number on the label.
    pub number: Option<u32>,
    /// The full label text.
    pub label: Option<String>,
}
