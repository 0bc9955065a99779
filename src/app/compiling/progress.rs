//! Shows a progress message for slow tasks if standard error is a terminal.

use std::io::{IsTerminal as _, Write as _};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

/// Tasks that finish within this delay show no message.
const DISPLAY_DELAY: Duration = Duration::from_millis(500);

/// A running task. Dropping it clears the progress message.
pub struct Progress(Option<(Sender<()>, JoinHandle<()>)>);

/// Starts showing progress for `task`.
pub fn begin(task: &str) -> Progress {
    if !std::io::stderr().is_terminal() {
        return Progress(None);
    }
    let (done, wait) = channel();
    let task = task.to_owned();
    Progress(Some((done, std::thread::spawn(move || show_elapsed(&task, &wait)))))
}

/// Prints the elapsed time once per second until the task finishes.
fn show_elapsed(task: &str, done: &Receiver<()>) {
    let mut seconds = 0;
    let mut pause = DISPLAY_DELAY;
    while done.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
        let time = if seconds > 0 { format!(" {seconds}s") } else { String::new() };
        _ = write!(std::io::stderr(), "\r{task} …{time}");
        let _ = std::io::stderr().flush();
        seconds += 1;
        pause = Duration::from_secs(1);
    }
    if seconds > 0 {
        _ = write!(std::io::stderr(), "\r\x1b[K");
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if let Some((done, thread)) = self.0.take() {
            let _ = done.send(());
            let _ = thread.join();
        }
    }
}

/// A progress bar for a known number of items. Dropping it clears the line.
pub struct Bar {
    task: &'static str,
    done: usize,
    total: usize,
    is_shown: bool,
}

impl Bar {
    /// Fewer than 1,000 items take too little time to need a bar.
    pub fn new(task: &'static str, total: usize) -> Self {
        Self { task, done: 0, total, is_shown: total >= 1000 && std::io::stderr().is_terminal() }
    }

    pub fn advance(&mut self, items: usize) {
        self.done += items;
        if self.is_shown && self.done.is_multiple_of(100) {
            let bar = "#".repeat(30 * self.done / self.total);
            _ = write!(
                std::io::stderr(),
                "\r{} [{bar:<30}] {}/{}",
                self.task,
                self.done,
                self.total
            );
        }
    }
}

impl Drop for Bar {
    fn drop(&mut self) {
        if self.is_shown {
            _ = write!(std::io::stderr(), "\r\x1b[K");
        }
    }
}
