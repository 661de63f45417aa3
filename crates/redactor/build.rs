//! Compiles the program that runs the face detector.

use std::{env, fs, path::PathBuf, process::Command};

const SOURCE: &str = "src/faces/runner.c";
const HEADER: &str = "vendor/onnxruntime/onnxruntime_c_api.h";

fn main() {
    println!("cargo::rerun-if-changed={SOURCE}");
    println!("cargo::rerun-if-changed={HEADER}");
    let folder = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets it"));
    let compile = |options: &str| {
        // The flags of the build are left out: a sanitizer, for one, would not work in the sandbox.
        let mut compiler = Command::new(cc::Build::new().get_compiler().path());
        compiler.args(["-std=gnu11", "-O3", "-Wall", "-Wextra", "-s"]).args(options.split(' '));
        let status = compiler.current_dir(&folder).status().expect("a C compiler");
        assert!(status.success(), "{SOURCE} does not compile");
    };
    // The linker needs only the name of the runtime's one function, so a build needs no runtime.
    fs::write(folder.join("name.c"), "void OrtGetApiBase(void) {}\n").expect("written");
    compile("-fPIC -shared name.c -o libonnxruntime.so");
    fs::copy(SOURCE, folder.join("runner.c")).expect("copied");
    fs::copy(HEADER, folder.join("onnxruntime_c_api.h")).expect("copied");
    // A search path that the compiler adds must not precede the folder of the engines.
    compile("runner.c -L. -lonnxruntime -Wl,--enable-new-dtags -o runner");
}
