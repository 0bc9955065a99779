//! A library for `LD_PRELOAD` that stops a program at one of its changes to the file system.
//!
//! `STOP_AT` is the number of that change, from 0. With `STOP_BY=kill` the process dies before it.
//! Otherwise that one call fails, as on a full disk. Either way, the library prints a line.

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

/// Counts a change, and returns whether it fails.
fn fails() -> bool {
    let number = CHANGES.fetch_add(1, Ordering::SeqCst);
    if std::env::var("STOP_AT") != Ok(number.to_string()) {
        return false;
    }

    eprintln!("[stopped]");
    // SAFETY: these functions of the C library have no preconditions.
    unsafe {
        if std::env::var("STOP_BY").is_ok_and(|means| means == "kill") {
            raise(SIGKILL);
        }
        *__errno_location() = ENOSPC;
    }
    true
}

macro_rules! intercept {
    ($($name:ident($($argument:ident: $type:ty),*) -> $result:ty, if $is_change:expr;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            if $is_change && fails() {
                return -1;
            }
            // SAFETY: the C library's function has this signature, and gets the caller's arguments.
            unsafe {
                let address = dlsym(RTLD_NEXT, concat!(stringify!($name), "\0").as_ptr().cast());
                let real: unsafe extern "C" fn($($type),*) -> $result = transmute(address);
                real($($argument),*)
            }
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
