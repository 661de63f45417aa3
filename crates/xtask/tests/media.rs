//! The package and the image for media workers. The tests of Kubernetes run the image.

use std::process::Command;

const XTASK: &str = env!("CARGO_BIN_EXE_custos-xtask");

#[test]
fn invalid_options_are_rejected_before_the_build() {
    for (arguments, expected) in [
        ("image --models .", "needs --kind media"),
        ("image --kind media --models missing", "must be a directory"),
        ("image --kind engines", "takes --kind media"),
        ("package --kind media", "takes --kind engines"),
    ] {
        let output = Command::new(XTASK).args(arguments.split(' ')).output().unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && message.contains(expected), "{arguments}: {message}");
    }
}

#[test]
#[ignore = "only with --long, like the other tests of packages"]
fn the_engines_are_the_same_in_each_format_and_run_where_they_are_unpacked() {
    let script = r#"
        folder=$(mktemp -d)
        trap 'rm -r "$folder"' EXIT
        "$0" package --kind engines --output "$folder"
        cd "$folder"
        sha256sum --check SHA256SUMS
        dpkg-deb --extract custos-engines_*.deb deb
        tar -xzf custos-engines-*.tar.gz
        diff --recursive custos-engines-*-linux deb/usr
        rpm --dbpath "$PWD/rpm" -qp --queryformat '[%{FILEDIGESTS}  deb%{FILENAMES}\n]' ./*.rpm |
            grep -v '^ ' | sort | diff - <(find deb -type f -exec sha256sum {} + | sort)
        cd deb/usr/lib/custos/engines
        ls silero_vad.onnx face_detector.onnx person_detector.tflite NotoSansCJK-Regular.ttc
        ./sherpa-onnx-offline --help 2>&1 | grep whisper-encoder"#;
    let status = Command::new("bash").args(["-euo", "pipefail", "-c", script, XTASK]).status();
    assert!(status.unwrap().success());
}
