//! LSP message framing on standard input and output. Malformed messages are logged and skipped. An
//! oversized header or `Content-Length` stops the server before it allocates the memory.

use std::io::{self, BufRead, Read as _};
use std::thread::{self, JoinHandle};

use gen_lsp_types::{LogMessageParams, MessageType};
use lsp_server::{Connection, Message, Notification};

/// The size limit of one header line.
const MAX_HEADER_BYTES: u64 = 8 << 10;
/// The size limit of a message body.
const MAX_BODY_BYTES: u64 = 1 << 30;

/// The threads that read and write.
pub struct Threads {
    reader: JoinHandle<Result<(), String>>,
    writer: JoinHandle<io::Result<()>>,
}

impl Threads {
    /// Waits until all output is written. Returns the reader's error, if any.
    pub fn join(self) -> Result<(), String> {
        let stopped = |_| "a language server thread panicked".to_owned();
        self.writer.join().map_err(stopped)?.map_err(|e| e.to_string())?;
        // The reader can block on input forever, so join it only if it has finished.
        if self.reader.is_finished() { self.reader.join().map_err(stopped)? } else { Ok(()) }
    }
}

/// Connects to the editor through standard input and output.
pub fn stdio() -> (Connection, Threads) {
    let (connection, wire) = Connection::memory();
    let (incoming, outgoing, error_sender) =
        (wire.sender, wire.receiver, connection.sender.clone());
    let reader = thread::spawn(move || {
        let on_message = |message| incoming.send(message).is_ok();
        let on_error = |message| drop(error_sender.send(message));
        read_messages(&mut io::stdin().lock(), on_message, on_error)
    });
    let writer = thread::spawn(move || write(outgoing));
    (connection, Threads { reader, writer })
}

fn write(messages: impl IntoIterator<Item = Message>) -> io::Result<()> {
    let mut output = io::stdout().lock();
    messages.into_iter().try_for_each(|message| message.write(&mut output))
}

/// Reads messages until `exit` arrives or `on_message` returns false.
fn read_messages(
    input: &mut impl BufRead,
    on_message: impl Fn(Message) -> bool,
    on_error: impl Fn(Message),
) -> Result<(), String> {
    while let Some(body) = read_body(input)? {
        match serde_json::from_slice::<Message>(&body) {
            Ok(message) => {
                let ends = is_exit(&message);
                if !on_message(message) || ends {
                    break;
                }
            }
            Err(reason) => on_error(parse_error_message(&reason)),
        }
    }
    Ok(())
}

/// Whether the message is the `exit` notification.
pub fn is_exit(message: &Message) -> bool {
    matches!(message, Message::Notification(notification) if notification.method == "exit")
}

fn parse_error_message(reason: &serde_json::Error) -> Message {
    let text = format!("cannot parse a message from the editor: {reason}");
    Notification::new("window/logMessage".into(), LogMessageParams::new(MessageType::Error, text))
        .into()
}

/// Reads the next message body. Returns `None` if the input has ended or is truncated.
fn read_body(input: &mut impl BufRead) -> Result<Option<Vec<u8>>, String> {
    let mut length = None;
    loop {
        match read_header(input)? {
            None => return Ok(None),
            Some(line) if line.is_empty() => break,
            Some(line) => length = content_length(&line)?.or(length),
        }
    }
    let length = length.ok_or("the editor sent a message without a Content-Length header")?;
    let mut body = Vec::new();
    input.by_ref().take(length).read_to_end(&mut body).map_err(|e| e.to_string())?;
    Ok((body.len() as u64 == length).then_some(body))
}

/// Reads one header line. Returns `None` if the input has ended or is truncated.
fn read_header(input: &mut impl BufRead) -> Result<Option<String>, String> {
    let mut line = Vec::new();
    let mut start = input.by_ref().take(MAX_HEADER_BYTES);
    start.read_until(b'\n', &mut line).map_err(|e| e.to_string())?;
    if line.ends_with(b"\n") {
        return Ok(Some(String::from_utf8_lossy(&line).trim().to_owned()));
    }
    if line.len() as u64 == MAX_HEADER_BYTES {
        return Err("the editor sent a header line that is too long".into());
    }
    Ok(None)
}

/// Parses a `Content-Length` header. Returns `None` for other headers.
fn content_length(line: &str) -> Result<Option<u64>, String> {
    let value =
        line.split_once(':').filter(|(name, _)| name.eq_ignore_ascii_case("content-length"));
    let Some((_, value)) = value else { return Ok(None) };
    match value.trim().parse() {
        Ok(length) if length <= MAX_BODY_BYTES => Ok(Some(length)),
        _ => {
            Err(format!("the editor sent an invalid or oversized Content-Length: {}", value.trim()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(input: &[u8]) -> Result<Option<Vec<u8>>, String> {
        read_body(&mut io::BufReader::new(input))
    }

    #[test]
    fn body_is_framed_by_content_length() {
        assert_eq!(read(b"Content-Length: 2\r\n\r\n{}x"), Ok(Some(b"{}".to_vec())));
        assert_eq!(read(b"content-length: 2\nContent-Type: a\n\n{}"), Ok(Some(b"{}".to_vec())));
        assert_eq!(
            (read(b""), read(b"Content-Length: 9\r\n\r\n{}"), read(b"Content-Le")),
            (Ok(None), Ok(None), Ok(None))
        );
        for invalid in [
            b"Content-Length: 99999999999999\r\n\r\n{}".to_vec(),
            b"Content-Length: -1\r\n\r\n".to_vec(),
            b"a: b\r\n\r\n{}".to_vec(),
            vec![b'a'; 1 << 20],
        ] {
            assert!(read(&invalid).is_err());
        }
    }
}
