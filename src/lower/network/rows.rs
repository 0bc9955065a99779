//! Writes the rows of a large CSV table, without temporary strings.

use std::io::{self, Write};
use std::net::IpAddr;

use crate::base::escape::cell;

/// The output buffer size in bytes.
const CHUNK: usize = 1 << 16;

/// A buffered CSV writer.
pub(super) struct Rows<'w> {
    buffer: Vec<u8>,
    out: &'w mut dyn Write,
}

impl<'w> Rows<'w> {
    pub fn new(out: &'w mut dyn Write, header: &'static str) -> Self {
        let mut rows = Self { buffer: Vec::with_capacity(CHUNK + 1024), out };
        rows.text(header);
        rows.buffer.push(b'\n');
        rows
    }

    /// Writes a literal without escaping. The `'static` bound forces user input through `cell`.
    pub fn text(&mut self, text: &'static str) -> &mut Self {
        self.buffer.extend_from_slice(text.as_bytes());
        self
    }

    /// Writes an escaped value.
    pub fn cell(&mut self, text: &str) -> &mut Self {
        // All characters that need quotes come before `-`.
        match text.bytes().fold(u8::MAX, u8::min) >= b'-' {
            true => self.buffer.extend_from_slice(text.as_bytes()),
            false => self.buffer.extend_from_slice(cell(text).as_bytes()),
        }
        self
    }

    pub fn comma(&mut self) -> &mut Self {
        self.buffer.push(b',');
        self
    }

    pub fn number(&mut self, n: u32) -> &mut Self {
        self.buffer.extend_from_slice(itoa::Buffer::new().format(n).as_bytes());
        self
    }

    /// Writes a number, zero-padded to four digits.
    pub fn padded(&mut self, n: u32) -> &mut Self {
        let mut left = 1000;
        while n < left && left > 1 {
            self.buffer.push(b'0');
            left /= 10;
        }
        self.number(n)
    }

    /// Writes a label such as `COMPUTE-0042`.
    pub fn numbered(&mut self, name: &str, n: u32) -> &mut Self {
        self.cell(name).text("-").padded(n)
    }

    pub fn optional(&mut self, n: Option<i64>) -> &mut Self {
        if let Some(n) = n {
            self.buffer.extend_from_slice(itoa::Buffer::new().format(n).as_bytes());
        }
        self
    }

    /// Writes a length in metres, without trailing zeros.
    pub fn metres(&mut self, centimetres: u32) -> &mut Self {
        self.number(centimetres / 100);
        let rest = centimetres % 100;
        if rest > 0 {
            self.buffer.push(b'.');
            self.buffer.push(b'0' + (rest / 10) as u8);
            if !rest.is_multiple_of(10) {
                self.buffer.push(b'0' + (rest % 10) as u8);
            }
        }
        self
    }

    pub fn address(&mut self, address: IpAddr) -> &mut Self {
        // Writing to a `Vec` cannot fail.
        let _ = write!(self.buffer, "{address}");
        self
    }

    pub fn end(&mut self) -> io::Result<()> {
        self.buffer.push(b'\n');
        if self.buffer.len() >= CHUNK { self.flush() } else { Ok(()) }
    }

    pub fn flush(&mut self) -> io::Result<()> {
        self.out.write_all(&self.buffer)?;
        self.buffer.clear();
        Ok(())
    }
}
