//! Reads the CSV tables of a bundle. Tables that users write are read by [`super::sheet`].

use std::net::IpAddr;

use serde::Deserialize;
use serde::de::DeserializeOwned;

/// A row of a generated table.
pub trait Record: DeserializeOwned {
    /// A column that the table has in every release.
    const KEY: &str;
}

/// A row of `network/addresses.csv`.
#[derive(Deserialize)]
pub struct Address {
    pub device: String,
    pub interface: String,
    pub network: String,
    pub address: IpAddr,
}

impl Record for Address {
    const KEY: &str = "device";
}

/// Calls `take` for each row, and fails at the first row that cannot be read.
pub fn read<T: Record>(table: &str, mut take: impl FnMut(T)) -> Result<(), String> {
    let mut reader = csv::Reader::from_reader(table.as_bytes());

    // An emptied or overwritten file must not pass for a table without rows.
    let header = reader.headers().map_err(|error| error.to_string())?;
    if !header.iter().any(|column| column == T::KEY) {
        return Err(format!("the first line is not a header with the column `{}`", T::KEY));
    }

    for row in reader.deserialize() {
        take(row.map_err(|error| error.to_string())?);
    }
    Ok(())
}
