//! A library for `LD_PRELOAD` that stops a program at one of its changes to the file system.
//!
//! `STOP_AT` is the number of that change, from 0. With `STOP_BY=kill` the process dies before it.
//! With `STOP_BY=save:FILE`, that file gets another line after the change, as from an editor.
//! Otherwise that one call fails, as on a full disk. In each case, the library prints a line.

use std::ffi::{c_char, c_int, c_uint, c_void};
use std::mem::transmute;
use std::sync::atomic::{AtomicUsize, Ordering};

const RTLD_NEXT: *mut c_void = usize::MAX as *mut c_void;
const O_CREAT: c_int = 0o100;
const ENOSPC: c_int = 28;
const SIGKILL: c_int = 9;

unsafe extern "C" {
    fn dlsym(handle: *mut c_void, name: *const c_char) -> *mut c_void;
    fn raise(signal: c_int) -> c_int;
    fn __errno_location() -> *mut c_int;
}

static CHANGES: AtomicUsize = AtomicUsize::new(0);

/// Counts a change. Returns the value of `STOP_BY` if it is the one at which to stop.
fn means_of_stop() -> Option<String> {
    let number = CHANGES.fetch_add(1, Ordering::SeqCst);
    if std::env::var("STOP_AT") != Ok(number.to_string()) {
        return None;
    }

    eprintln!("[stopped]");
    std::env::var("STOP_BY").ok()
}

fn save(path: &str) {
    let mut file = std::fs::File::options().append(true).create(true).open(path).unwrap();
    std::io::Write::write_all(&mut file, b"\n// saved\n").unwrap();
}

fn fail(means: &str) {
    // SAFETY: these functions of the C library have no preconditions.
    unsafe {
        if means == "kill" {
            raise(SIGKILL);
        }
        *__errno_location() = ENOSPC;
    }
}

macro_rules! intercept {
    ($($name:ident($($argument:ident: $type:ty),*) -> $result:ty, if $is_change:expr;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            let means = if $is_change { means_of_stop() } else { None };
            let saved = means.as_deref().and_then(|means| means.strip_prefix("save:"));
            if let (Some(means), None) = (&means, saved) {
                fail(means);
                return -1;
            }

            // SAFETY: the C library's function has this signature, and gets the caller's arguments.
            let result = unsafe {
                let address = dlsym(RTLD_NEXT, concat!(stringify!($name), "\0").as_ptr().cast());
                let real: unsafe extern "C" fn($($type),*) -> $result = transmute(address);
                real($($argument),*)
            };
            saved.inspect(|path| save(path));
            result
        }
    )*};
}

intercept! {
    open64(path: *const c_char, flags: c_int, mode: c_uint) -> c_int, if flags & O_CREAT != 0;
    write(file: c_int, bytes: *const c_void, length: usize) -> isize, if file > 2;
    fsync(file: c_int) -> c_int, if true;
    rename(from: *const c_char, to: *const c_char) -> c_int, if true;
    unlink(path: *const c_char) -> c_int, if true;
    mkdir(path: *const c_char, mode: c_uint) -> c_int, if true;
    rmdir(path: *const c_char) -> c_int, if true;
}
