//! The memory allocator of the process.

use libmimalloc_sys::{mi_option_set, mi_option_t};

/// Faster than the system allocator for the many small allocations of commands and messages.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// `mi_option_purge_delay`, for which the binding has no constant.
const PURGE_DELAY: mi_option_t = 15;
/// Time after which free memory is returned to the kernel. With the default of 10 ms, the buffers of
/// HTTP/2 cause page faults again and again.
const PURGE_DELAY_MS: std::ffi::c_long = 1000;

/// Must be called before the first thread starts.
#[allow(unsafe_code, reason = "the library has no safe function for options")]
pub(crate) fn configure() {
    // SAFETY: The function takes no pointers and checks the number of the option. It is not
    // thread-safe, and there is only one thread.
    unsafe { mi_option_set(PURGE_DELAY, PURGE_DELAY_MS) };
}

#[cfg(test)]
mod tests {
    #[test]
    #[allow(unsafe_code, reason = "the library has no safe function for options")]
    fn the_number_is_that_of_the_option_with_a_default_of_10_ms() {
        // SAFETY: No test changes options.
        let options =
            [-1, 0, 1].map(|it| unsafe { libmimalloc_sys::mi_option_get(super::PURGE_DELAY + it) });
        assert_eq!(options, [1, 10, 0]);
    }
}
