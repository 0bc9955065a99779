//! An output replaces only its own kind of file, and never an input.

use std::path::Path;

use crate::common::{aic, directory, example, some};

const PROJECT: &str = "[project]\naic = \">=0.9.0\"\nsites = [\"cluster.aic\", \"other.aic\"]\n";
const MAP: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: own }\n";

fn project() -> tempfile::TempDir {
    let design = &example("training")["cluster.aic"];
    let with_manifest =
        |file: &str| format!("{design}\nworkload own : manifest {{ file = \"{file}\" }}\n");
    let dir = directory(&[
        ("aic.toml", PROJECT),
        ("cluster.aic", &with_manifest("own.yaml")),
        ("other.aic", &with_manifest("other.yaml")),
        ("own.yaml", MAP),
        ("other.yaml", MAP),
        ("prices.csv", "base,price_usd\nhgx_h100_8u,1\n"),
        ("aic.accept", ""),
        ("tests/cases.toml", "[[case]]\nname = \"builds\"\n"),
    ]);
    assert_eq!(aic(dir.path(), &["lock", "cluster.aic"]).0, 0);
    assert_eq!(aic(dir.path(), &["build", "cluster.aic", "-o", "old"]).0, 0);

    let git = "git init -q -b main && git add -A && \
        git -c user.name=t -c user.email=t@example.com commit -qm t";
    let status = std::process::Command::new("sh").args(["-c", git]).current_dir(&dir).status();
    assert!(status.unwrap().success());
    dir
}

fn run(dir: &Path, command: &str, output: &str) -> (i32, String, String) {
    aic(dir, &Vec::from_iter(command.split(' ').chain([output])))
}

#[test]
#[cfg(unix)]
fn no_option_replaces_an_input() {
    let dir = project();
    std::os::unix::fs::symlink("own.yaml", dir.path().join("link.html")).unwrap();
    let commands = [
        "capacity cluster.aic --html",
        "capacity cluster.aic --svg",
        "graph compute cluster.aic -o",
        "diff old cluster.aic --html",
        "review main --design cluster.aic --comment",
        "review main --design cluster.aic --sarif",
        "review main --design cluster.aic --junit",
    ];
    let inputs = [
        "cluster.aic",
        "other.aic",
        "cluster.lock",
        "aic.toml",
        "aic.accept",
        "own.yaml",
        "other.yaml",
        "link.html",
    ];

    let mut trials =
        Vec::from_iter(commands.iter().flat_map(|it| inputs.map(|input| (*it, input))));
    trials.push(("capacity cluster.aic --prices prices.csv --html", "prices.csv"));
    for (command, input) in some(trials, 7) {
        let before = std::fs::read(dir.path().join(input)).unwrap();
        let (code, out, error) = run(dir.path(), command, input);
        let said = out + &error;
        assert!(code != 0 && said.contains("is an input"), "{command} {input}: {said}");
        assert_eq!(std::fs::read(dir.path().join(input)).unwrap(), before);
    }
}

#[test]
#[cfg(unix)]
fn an_export_writes_nothing_if_one_file_is_an_input() {
    let dir = project();
    let command = "export dot cluster.aic -o";
    assert_eq!(run(dir.path(), command, "out").0, 0);

    let file = std::fs::read_dir(dir.path().join("out")).unwrap().next().unwrap().unwrap().path();
    std::fs::remove_file(&file).unwrap();
    std::os::unix::fs::symlink("../own.yaml", file).unwrap();
    assert!(run(dir.path(), command, "out").2.contains("is an input"));
    assert_eq!(std::fs::read_to_string(dir.path().join("own.yaml")).unwrap(), MAP);
}

#[test]
#[cfg(unix)]
fn a_report_replaces_an_earlier_one_and_goes_to_a_pipe() {
    let dir = project();
    for _ in 0..2 {
        assert_eq!(run(dir.path(), "capacity cluster.aic --html", "page.html").0, 0);
    }
    assert!(
        run(dir.path(), "capacity cluster.aic --html", "/dev/stdout").1.contains("<!doctype html>")
    );
    assert!(run(dir.path(), "capacity cluster.aic --svg", "/dev/fd/1").1.contains("<svg"));
}

#[test]
fn each_output_replaces_only_an_earlier_one() {
    let dir = project();
    let foreign = [
        example("training")["cluster.aic"].clone(),
        "name,rack,unit,serial,mac\ngpu-0,a,1,,\n".into(),
        "# Notes\n\nThe lock file starts like this:\n\naic-lock 4 aic 0.14\n".into(),
        "<!doctype html>\n<title>Our site</title>\n".into(),
    ];
    // Each command ends with its option. The file is that argument, or is inside it.
    let outputs = [
        ("lock cluster.aic --lock", ""),
        ("lock cluster.aic --from old --lock", ""),
        ("capacity cluster.aic --html", ""),
        ("capacity cluster.aic --svg", ""),
        ("graph compute cluster.aic -o", ""),
        ("diff old cluster.aic --html", ""),
        ("review main --design cluster.aic --comment", ""),
        ("review main --design cluster.aic --sarif", ""),
        ("review main --design cluster.aic --junit", ""),
        ("test --design cluster.aic --junit", ""),
        ("export netbox cluster.aic -o", "/2-devices.csv"),
        ("export p2p cluster.aic -o", "/lan.p2p.csv"),
        ("export dot cluster.aic -o", "/fabrics.dot"),
        ("export containerlab cluster.aic -o", "/fabric.clab.yaml"),
        ("doc cluster.aic -o", "/index.html"),
        ("man", "/aic.1"),
    ];

    for (index, (command, inside)) in some(outputs.into_iter().enumerate(), 3) {
        let name = format!("out{index}");
        let file = dir.path().join(name.clone() + inside);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();

        for text in some(&foreign, 4) {
            std::fs::write(&file, text).unwrap();
            let (code, out, error) = run(dir.path(), command, &name);
            assert_ne!(code, 0, "{command}: {out}{error}");
            assert_eq!(std::fs::read_to_string(&file).unwrap(), *text, "{command}");
        }

        std::fs::write(&file, "").unwrap();
        run(dir.path(), command, &name);
        let earlier = std::fs::read_to_string(&file).unwrap() + "\n\n";
        std::fs::write(&file, &earlier).unwrap();

        let (_, out, error) = run(dir.path(), command, &name);
        let later = std::fs::read_to_string(&file).unwrap();
        assert!(!later.trim().is_empty() && later != earlier, "{command}: {out}{error}");
    }
}

#[test]
fn a_newer_lock_file_is_not_replaced() {
    let dir = project();
    std::fs::write(dir.path().join("cluster.lock"), "aic-lock 5 aic 0.14\n").unwrap();

    assert!(run(dir.path(), "lock cluster.aic --from", "old").2.contains("was not replaced"));
}
