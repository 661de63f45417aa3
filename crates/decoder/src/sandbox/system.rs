//! The calls to the operating system that the standard library lacks.

use std::{
    fs::{File, OpenOptions},
    io::{self, Write},
    mem,
    os::{
        fd::{AsRawFd, OwnedFd, RawFd},
        unix::net::UnixStream,
    },
    process::Child,
    time::Duration,
};

use rustix::{
    fs::{MemfdFlags, SealFlags, fcntl_add_seals, memfd_create},
    process::{Pid, getpriority_process, setpriority_process},
};

/// Returns an empty file that is on no disk.
pub(super) fn memory_file() -> io::Result<File> {
    Ok(memfd_create("custos", MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING)?.into())
}

/// Returns a file in memory that nobody can change. What follows `content` takes no memory.
pub(super) fn sealed_file(content: &[u8], size: u64) -> io::Result<File> {
    let mut file = memory_file()?;
    file.write_all(content)?;
    file.set_len(size)?;
    fcntl_add_seals(&file, SealFlags::WRITE | SealFlags::GROW | SealFlags::SHRINK)?;
    Ok(file)
}

/// Opens a file again, with a position of its own.
pub(super) fn reopen(file: &File, options: &OpenOptions) -> io::Result<File> {
    options.open(format!("/proc/self/fd/{}", file.as_raw_fd()))
}

pub(super) fn lower_priority(child: &Child, niceness: i32) {
    // It fails if the child has ended already.
    let _ = getpriority_process(None)
        .and_then(|own| setpriority_process(Some(Pid::from_child(child)), own + niceness));
}

/// Returns the time that a child has computed. `/proc` can hide a process that cannot dump core.
#[allow(unsafe_code)]
pub(super) fn processor_time(child: &Child) -> Option<Duration> {
    let (mut clock, mut time) = (0, libc::timespec { tv_sec: 0, tv_nsec: 0 });
    // SAFETY: each call writes only to the local variable that it is given.
    let is_known = unsafe {
        libc::clock_getcpuclockid(child.id() as libc::pid_t, &mut clock) == 0
            && libc::clock_gettime(clock, &mut time) == 0
    };
    is_known.then(|| Duration::new(time.tv_sec as u64, time.tv_nsec as u32))
}

/// Sends a number together with a descriptor.
#[allow(unsafe_code)]
pub(super) fn send_file(channel: &UnixStream, mut number: i64, file: OwnedFd) -> io::Result<()> {
    const LENGTH: u32 = size_of::<RawFd>() as u32;
    let mut part = libc::iovec { iov_base: (&raw mut number).cast(), iov_len: size_of::<i64>() };
    let mut control = [0_u64; 4];
    // SAFETY: zeros are a valid `msghdr`. `control` has the alignment of a header, and room for one
    // with a descriptor. Everything that the message points to outlives the call.
    let sent = unsafe {
        let mut message: libc::msghdr = mem::zeroed();
        (message.msg_iov, message.msg_iovlen) = (&raw mut part, 1);
        message.msg_control = control.as_mut_ptr().cast();
        message.msg_controllen = libc::CMSG_SPACE(LENGTH) as _;
        let header = libc::CMSG_FIRSTHDR(&message);
        (*header).cmsg_level = libc::SOL_SOCKET;
        (*header).cmsg_type = libc::SCM_RIGHTS;
        (*header).cmsg_len = libc::CMSG_LEN(LENGTH) as _;
        libc::CMSG_DATA(header).cast::<RawFd>().write_unaligned(file.as_raw_fd());
        libc::sendmsg(channel.as_raw_fd(), &message, libc::MSG_NOSIGNAL)
    };
    if sent < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}
