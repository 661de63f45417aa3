//! What a child can and cannot do. The child is the test itself, started again in the sandbox.

use std::{
    env, fs, hint,
    net::{TcpListener, TcpStream, UdpSocket},
    os::{
        fd::AsRawFd,
        unix::{
            fs::symlink,
            net::{UnixListener, UnixStream},
        },
    },
    path::Path,
    process::{self, Command},
    thread,
    time::Duration,
};

use custos_decoder::{Confinement, Control, Limits, Program, Reason, Sandbox};
use rustix::{
    fs::{Mode, OFlags},
    process::{Pid, getpriority_process, test_kill_process},
};

use crate::studio::control;

pub(crate) const TASK: &str = "TASK_OF_THE_CHILD";

/// Returns the current test as a program that finds `task` in its environment.
pub(crate) fn child(task: impl AsRef<Path>) -> Program {
    let program = Program::new(env::current_exe().unwrap()).env(TASK, task.as_ref());
    program.args(["--exact", "--nocapture", thread::current().name().unwrap()])
}

/// Prints what succeeds. rustix calls the kernel directly, as a subverted decoder would.
fn try_everything(folder: &Path) {
    let variable = |name| env::var(name).unwrap();
    let open = |name, flags| rustix::fs::open(folder.join(name), flags, Mode::RUSR).is_ok();
    let read = |name| fs::read(folder.join(name)).is_ok();
    let parent = Pid::from_raw(variable("PARENT").parse().unwrap()).unwrap();
    let attempts = [
        ("model", read("models/model")),
        ("key", open("key", OFlags::RDONLY)),
        ("key-from-parent", read("key") || read("models/../key") || read("models/link")),
        (
            "key-inherited",
            fs::read_link(variable("DESCRIPTOR")).is_ok_and(|it| it.ends_with("key")),
        ),
        ("create", open("plaintext", OFlags::CREATE | OFlags::WRONLY)),
        ("write-from-parent", fs::write(folder.join("models/model"), "changed").is_ok()),
        ("tcp", TcpStream::connect(variable("ADDRESS")).is_ok()),
        ("udp", UdpSocket::bind("127.0.0.1:0").is_ok()),
        ("unix", UnixStream::connect(folder.join("socket")).is_ok()),
        ("signal", test_kill_process(parent).is_ok()),
        ("process", Command::new("/bin/true").env_clear().status().is_ok()),
        ("delete", fs::remove_file(folder.join("key")).is_ok()),
        ("environment", env::var_os("PATH").is_some()),
    ];
    attempts.iter().filter(|it| it.1).for_each(|it| eprint!("{} ", it.0));
}

fn check(confinement: Confinement, possible: &str) {
    if let Some(folder) = env::var_os(TASK) {
        return try_everything(folder.as_ref());
    }
    let sandbox = match Sandbox::new(confinement) {
        Err(error) if confinement == Confinement::LandlockAndSeccomp => {
            return custos_testkit::skip(&error.detail);
        }
        sandbox => sandbox.unwrap(),
    };
    let folder = tempfile::tempdir().unwrap();
    let path = |name| folder.path().join(name);
    fs::create_dir(path("models")).unwrap();
    fs::write(path("models/model"), "weights").unwrap();
    fs::write(path("key"), "secret").unwrap();
    symlink(path("key"), path("models/link")).unwrap();
    let inheritable = rustix::fs::open(path("key"), OFlags::RDONLY, Mode::empty()).unwrap();
    let (tcp, _unix) =
        (TcpListener::bind("127.0.0.1:0").unwrap(), UnixListener::bind(path("socket")).unwrap());
    let program = child(&folder)
        .readable(path("models"))
        .env("ADDRESS", tcp.local_addr().unwrap().to_string())
        .env("DESCRIPTOR", format!("/proc/self/fd/{}", inheritable.as_raw_fd()))
        .env("PARENT", process::id().to_string());
    assert_eq!(sandbox.run(program, &control()).unwrap().stderr.trim(), possible);
}

#[test]
fn with_landlock_a_child_opens_no_key_and_no_socket() {
    check(Confinement::LandlockAndSeccomp, "model");
}

#[test]
fn with_seccomp_alone_a_child_opens_no_key_and_no_socket() {
    check(Confinement::Seccomp, "model");
}

#[test]
fn without_confinement_the_same_attempts_succeed() {
    check(Confinement::None, "model key create tcp udp unix signal process delete");
}

#[test]
fn a_child_reads_and_writes_files_in_memory_at_a_low_priority() {
    let niceness = getpriority_process(None).unwrap();
    if env::var_os(TASK).is_some() {
        let input = fs::read_to_string(Program::path("in")).unwrap();
        return fs::write(Program::path("out"), format!("{input} {niceness}")).unwrap();
    }
    let program = child("copy").input("in", b"niceness".into()).output("out");
    let finished = Sandbox::detect().unwrap().run(program, &Control::background()).unwrap();
    assert_eq!(finished.files["out"], format!("niceness {}", 19.min(niceness + 10)).as_bytes());
}

#[test]
fn a_child_that_misbehaves_is_ended_with_a_reason() {
    while let Ok(task) = env::var(TASK) {
        match &*task {
            "crash" => process::abort(),
            "sleep" => thread::park(),
            "spin" => hint::spin_loop(),
            "chatter" => println!(),
            _ => {
                let mut memory = Vec::<u8>::new();
                let is_refused = hint::black_box(&mut memory).try_reserve(1 << 30).is_err();
                eprintln!("{}", std::io::Error::last_os_error());
                process::exit(is_refused.into());
            }
        }
    }
    let (sandbox, short, usual) =
        (Sandbox::detect().unwrap(), Duration::from_millis(100), Limits::default());
    for (task, limits, reason) in [
        ("crash", usual, Reason::Crashed),
        ("sleep", Limits { stall: short, ..usual }, Reason::Stalled),
        ("spin", Limits { stall: short, ..usual }, Reason::Stalled),
        ("chatter", Limits { processor_time: short, ..usual }, Reason::Stalled),
        ("allocate", Limits { memory_bytes: 1 << 29, ..usual }, Reason::OutOfMemory),
    ] {
        assert_eq!(
            sandbox.run(child(task).limits(limits), &control()).unwrap_err().reason,
            reason,
            "{task}"
        );
    }
    let control = control();
    let cancelled = sandbox.stream(child("sleep"), &control, &mut |_| {
        control.cancel();
        Ok(())
    });
    assert_eq!(cancelled.unwrap_err().reason, Reason::Cancelled);
}
