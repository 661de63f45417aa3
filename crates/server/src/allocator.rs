//! The memory allocator of the process.

use libc::c_ulong;
use libmimalloc_sys::{mi_option_set, mi_option_t};

/// Faster than the system allocator for the many small allocations of commands and messages.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// `mi_option_purge_delay`, for which the binding has no constant.
const PURGE_DELAY: mi_option_t = 15;
/// Time after which free memory is returned to the kernel. With the default of 10 ms, the buffers of
/// HTTP/2 cause page faults again and again.
const PURGE_DELAY_MS: std::ffi::c_long = 250;
/// `mi_option_arena_purge_mult`: the factor of that time for whole segments of 32 MiB.
const ARENA_PURGE_FACTOR: mi_option_t = 24;
/// `mi_option_abandoned_page_purge`: a thread that ends returns its free memory.
const PURGE_AT_THREAD_END: mi_option_t = 12;

/// Must be called before the first thread starts.
#[allow(unsafe_code, reason = "the library has no safe function for options")]
pub(crate) fn configure() {
    // SAFETY: The function takes no pointers and checks the number of the option. It is not
    // thread-safe, and there is only one thread.
    unsafe {
        mi_option_set(PURGE_DELAY, PURGE_DELAY_MS);
        mi_option_set(ARENA_PURGE_FACTOR, 1);
        mi_option_set(PURGE_AT_THREAD_END, 1);
    }
    disable_huge_pages();
}

/// The allocator asks for transparent huge pages. The kernel then fills the unused parts of each
/// 2 MiB, also in the background, and the process grows beyond its budgets (invariant I10). The
/// allocator's own option against this is read before `main`.
#[allow(unsafe_code, reason = "a system call")]
fn disable_huge_pages() {
    let [disable, unused]: [c_ulong; 2] = [1, 0];
    // SAFETY: This operation takes no pointers. If it fails, nothing changes.
    unsafe { libc::prctl(libc::PR_SET_THP_DISABLE, disable, unused, unused, unused) };
}

#[cfg(test)]
mod tests {
    #[test]
    #[allow(unsafe_code, reason = "the library has no safe function for options")]
    fn the_numbers_are_those_of_the_options_with_the_expected_defaults() {
        // SAFETY: No test changes options.
        let around = |option: super::mi_option_t| {
            [-1, 0, 1].map(|it| unsafe { libmimalloc_sys::mi_option_get(option + it) })
        };
        assert_eq!(around(super::PURGE_DELAY), [1, 10, 0]);
        assert_eq!(around(super::PURGE_AT_THREAD_END + 1), [0, 0, 1]);
        assert_eq!(around(super::ARENA_PURGE_FACTOR), [1 << 20, 10, 1]);
    }
}
