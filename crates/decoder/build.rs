//! Compiles the library that a child process loads to confine itself.

use std::{env, path::PathBuf};

const SOURCE: &str = "src/sandbox/confine.c";

fn main() {
    println!("cargo::rerun-if-changed={SOURCE}");
    let output = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it")).join("confine.so");
    // The flags of the build are left out: a sanitizer, for one, would not work in another program.
    let mut compiler = std::process::Command::new(cc::Build::new().get_compiler().path());
    compiler.args(["-std=gnu11", "-O2", "-Wall", "-Wextra", "-fPIC", "-shared", "-s"]);
    // It uses the C library of the program, so no search path of the compiler has an effect.
    compiler.arg("-nostdlib");
    let status = compiler.arg(SOURCE).arg("-o").arg(output).status().expect("a C compiler");
    assert!(status.success(), "{SOURCE} does not compile");
}
