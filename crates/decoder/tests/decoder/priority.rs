//! A background child yields to everything else, but neither starves nor counts as stalled.

use std::{
    env, fs, hint, process, thread,
    time::{Duration, Instant},
};

use custos_decoder::{Control, Limits, Reason, Sandbox};
use rustix::process::{Pid, Signal, kill_process, setpriority_pgrp, setpriority_process};

use crate::{
    confinement::{TASK, child},
    studio::control,
};

/// Returns whether a process of several threads comes to have one policy in all of them.
fn gets_policy(pid: i32, policy: i32) -> bool {
    (0..3000).any(|_| {
        thread::sleep(Duration::from_millis(10));
        let threads = fs::read_dir(format!("/proc/{pid}/task")).unwrap();
        let stats = threads.map(|it| fs::read_to_string(it.unwrap().path().join("stat")).unwrap());
        let policies: Vec<i32> = stats
            .map(|it| it.rsplit_once(") ").unwrap().1.split(' ').nth(38).unwrap().parse().unwrap())
            .collect();
        policies.len() > 1 && policies.iter().all(|it| *it == policy)
    })
}

#[test]
fn a_background_child_takes_only_idle_time_until_it_gets_too_little() {
    if env::var_os(TASK).is_some() {
        thread::spawn(|| thread::sleep(Duration::from_hours(1)));
        println!("<{}>", process::id());
        loop {
            hint::spin_loop();
        }
    }
    if thread::spawn(|| setpriority_process(None, -10)).join().unwrap().is_err() {
        return custos_testkit::skip("raising a priority needs root");
    }
    let (control, mut seen) = (Control::background(), Vec::new());
    let ended = Sandbox::detect().unwrap().stream(child("spin"), &control, &mut |bytes| {
        if let Some(number) = String::from_utf8_lossy(bytes).split(['<', '>']).nth(1) {
            let pid = number.parse().unwrap();
            // However busy the machine is, the child now gets more than its share, and then nothing.
            setpriority_pgrp(Pid::from_raw(pid), -10).unwrap();
            seen.push(gets_policy(pid, libc::SCHED_IDLE));
            kill_process(Pid::from_raw(pid).unwrap(), Signal::STOP).unwrap();
            seen.push(gets_policy(pid, libc::SCHED_OTHER));
            control.cancel();
        }
        Ok(())
    });
    assert_eq!((ended.unwrap_err().reason, seen), (Reason::Cancelled, vec![true, true]));
}

#[test]
fn a_child_that_rarely_has_a_processor_has_not_stalled() {
    if env::var_os(TASK).is_some() {
        // This is silent for longer than a child may be idle, but computes less than it may.
        for _ in 0..40 {
            let started = Instant::now();
            while started.elapsed() < Duration::from_millis(2) {
                hint::spin_loop();
            }
            thread::sleep(Duration::from_millis(40));
        }
        return eprint!("done");
    }
    let limits = Limits { stall: Duration::from_millis(250), ..Limits::default() };
    let finished = Sandbox::detect().unwrap().run(child("crawl").limits(limits), &control());
    assert_eq!(finished.unwrap().stderr, "done");
}
