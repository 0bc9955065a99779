//! The table of parts: what each cage accepts, and how far each medium reaches.

use std::sync::LazyLock;

use serde::Deserialize;
use serde::de::DeserializeOwned;

/// A row of `cages.csv`.
#[derive(Deserialize)]
pub struct Cage {
    name: String,
    pub lanes: u32,
    pub lane_gbps: u32,
    also_accepts: String,
}

impl Cage {
    pub fn named(name: &str) -> Option<&'static Self> {
        static ALL: LazyLock<Vec<Cage>> = LazyLock::new(|| read(include_str!("cages.csv")));
        ALL.iter().find(|cage| cage.name == name)
    }

    pub fn accepts(&self, plug: &str) -> bool {
        self.name == plug || self.also_accepts.split(' ').any(|other| other == plug)
    }
}

/// The ends for which a medium is sold.
#[derive(Clone, Copy, Deserialize, PartialEq)]
#[serde(rename_all = "snake_case")]
pub enum Ends {
    Any,
    Rj45,
    NoOsfp,
    /// Each cage carries one link.
    Straight,
    Switches,
}

/// A row of `media.csv`. The rows of a medium are in order of preference.
#[derive(Deserialize, PartialEq)]
pub struct Standard {
    pub medium: String,
    pub name: String,
    /// `None` for any rate.
    pub gbps: Option<u32>,
    /// The electrical lane rate at both ends. `None` if the modules convert it.
    pub lane_gbps: Option<u32>,
    pub ends: Ends,
    pub reach_m: u32,
    /// The type of a fibre and its connector.
    pub cable: String,
    /// The optical lanes of one link. A cable carries up to four.
    pub pairs: u32,
}

pub fn standards() -> &'static [Standard] {
    static ALL: LazyLock<Vec<Standard>> = LazyLock::new(|| read(include_str!("media.csv")));
    &ALL
}

fn read<Row: DeserializeOwned>(table: &str) -> Vec<Row> {
    csv::Reader::from_reader(table.as_bytes()).into_deserialize().flatten().collect()
}
