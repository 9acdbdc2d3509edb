// SPDX-License-Identifier: Apache-2.0
//! Tests of the public interface.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use crate::{Format, Kind, Outputs, read_bytes, text_of};

const NO_INPUTS: [&Path; 0] = [];
const PAGE: Kind = Kind::Document(|text| text.starts_with("<page>"));

fn folder() -> (tempfile::TempDir, impl Fn(&str) -> PathBuf) {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().to_owned();
    (folder, move |name: &str| root.join(name))
}

fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names =
        Vec::from_iter(entries.map(|it| it.unwrap().file_name().into_string().unwrap()));
    names.sort();
    names
}

fn refusal(path: &Path, kind: Kind) -> String {
    Outputs::new(NO_INPUTS).plan(path, kind).unwrap_err().to_string()
}

#[test]
fn a_byte_order_mark_is_no_part_of_the_text() {
    for bytes in
        [&b"a\xc3\xbc"[..], b"\xef\xbb\xbfa\xc3\xbc", b"\xff\xfea\0\xfc\0", b"\xfe\xff\0a\0\xfc"]
    {
        assert_eq!(text_of(bytes), "aü");
    }
    for bytes in [&b"\xef\xbb\xbfa\xfc\r\n"[..], b"a\xfc\r\n"] {
        assert_eq!(plain_text::encode(&text_of(bytes)), b"a\xfc\r\n");
    }
    assert_eq!([b"", &b"a"[..], b"\xef\xbb\xbf"].map(text_of), ["", "a", ""]);
}

#[test]
fn a_limit_holds_for_files_and_streams() {
    let (_folder, at) = folder();
    fs::File::create(at("large")).unwrap().set_len(3 << 30).unwrap();
    assert!(read_bytes(&at("large"), 2 << 30).unwrap_err().to_string().contains("2 GiB"));
    assert!(read_bytes("/dev/zero".as_ref(), 1 << 20).unwrap_err().to_string().contains("1 MiB"));
}

#[test]
fn a_later_version_is_refused() {
    let format = Format { name: "list", version: 1 };
    for accepted in ["{}", r#"{"version":1}"#, "damaged"] {
        assert_eq!(format.accept_json(accepted), Ok(()));
    }
    assert!(format.accept_json(r#"{"version":2}"#).unwrap_err().contains("upgrade"));
    assert!(format.accept_json(r#"{"version":"x"}"#).unwrap_err().contains("a number"));
}

#[test]
fn each_kind_replaces_only_its_earlier_output() {
    let (_folder, at) = folder();
    let at = |name: &str| at("").join(plain_text::to_path(name));
    let latin_1 = plain_text::decode(b"\xfc");
    for (name, kind) in
        [("a.c", Kind::C), ("b", Kind::SCRIPT), ("c", PAGE), (&latin_1, Kind::Listed)]
    {
        for contents in ["<page>1\n", "<page>2"] {
            let mut outputs = Outputs::new(NO_INPUTS);
            outputs.plan(&at(name), kind).unwrap();
            outputs.write(&at(name), kind, contents.as_bytes()).unwrap();
            assert!(fs::read_to_string(at(name)).unwrap().starts_with(contents));
        }
        let edited = format!("my edit\n{}", fs::read_to_string(at(name)).unwrap());
        fs::write(at(name), &edited).unwrap();
        assert!(refusal(&at(name), kind).contains("has been edited"));
        assert!(Outputs::new(NO_INPUTS).write(&at(name), kind, b"<page>3").is_err());
        assert_eq!(fs::read_to_string(at(name)).unwrap(), edited);
    }
}

#[test]
fn an_editable_file_may_only_be_written_again_as_it_is() {
    let (_folder, at) = folder();
    let write =
        |text: &str| Outputs::new(NO_INPUTS).write(&at("h.c"), Kind::Editable, text.as_bytes());
    assert!(write("a").is_ok() && write("a").is_ok() && write("b").is_err());
}

#[test]
fn an_input_is_known_under_any_name() {
    let (_folder, at) = folder();
    fs::write(at("input"), "<page>").unwrap();
    fs::hard_link(at("input"), at("hard")).unwrap();
    symlink("input", at("soft")).unwrap();
    for name in ["input", "hard", "soft"] {
        let error = Outputs::new([at("input")]).plan(&at(name), PAGE).unwrap_err();
        assert!(error.to_string().contains("it is an input"), "{error}");
    }
}

#[test]
fn no_link_leads_out_of_a_folder() {
    let (_folder, at) = folder();
    for name in ["out", "elsewhere"] {
        fs::create_dir(at(name)).unwrap();
    }
    symlink("../elsewhere", at("out/inner")).unwrap();
    symlink("../elsewhere/new", at("out/file")).unwrap();
    assert!(refusal(&at("out/file"), PAGE).contains("a link leads it out"));
    let mut outputs = Outputs::new(NO_INPUTS);
    outputs.plan_folder(&at("out")).unwrap();
    assert!(outputs.write(&at("out/file"), PAGE, b"x").is_err());
    assert!(outputs.write(&at("out/inner/deep/file"), PAGE, b"x").is_err());
    assert!(outputs.write_tree(&at("out/inner/tree"), &|_| Ok(())).is_err());
    assert_eq!(names(&at("elsewhere")), [""; 0]);
}

#[test]
fn a_list_names_no_file_outside_its_folder() {
    let (_folder, at) = folder();
    fs::create_dir(at("out")).unwrap();
    fs::write(at("mine"), "text").unwrap();
    symlink("..", at("out/up")).unwrap();
    let line =
        |name: &str| format!(r#"{{"version":1,"name":"{name}","checksum":null,"subject":""}}"#);
    let lines = ["../mine", "up/mine", at("mine").to_str().unwrap(), ""].map(line);
    fs::write(at("out/.cpa-outputs"), lines.join("\n")).unwrap();
    let mut outputs = Outputs::new(NO_INPUTS);
    outputs.plan_folder(&at("out")).unwrap();
    outputs.remove_stale(&[]).unwrap();
    assert!(at("mine").exists());
}

#[test]
fn a_bad_place_is_refused_by_the_plan() {
    let (_folder, at) = folder();
    assert!(refusal(&at("missing/file"), PAGE).contains("there is no directory"));
    assert!(refusal(&at("."), PAGE).contains("it is a directory"));
    let mut outputs = Outputs::new(NO_INPUTS);
    outputs.plan(&at("a"), PAGE).unwrap();
    assert!(outputs.plan(&at("./a"), Kind::C).unwrap_err().to_string().contains("two outputs"));
    outputs.plan("/dev/null".as_ref(), PAGE).unwrap();
    outputs.write("/dev/null".as_ref(), PAGE, b"x").unwrap();
}

#[test]
fn a_failed_write_keeps_the_old_file_and_a_good_one_its_permissions() {
    let (folder, at) = folder();
    fs::write(at("a"), "<page>1").unwrap();
    fs::set_permissions(at("a"), fs::Permissions::from_mode(0o600)).unwrap();
    let outputs = Outputs::new(NO_INPUTS);
    let failed = outputs.write_with(&at("a"), PAGE, &mut |out| {
        out.write_all(&[0; 1 << 20]).and(Err(std::io::ErrorKind::StorageFull.into()))
    });
    assert!(failed.is_err());
    assert_eq!(
        (fs::read(at("a")).unwrap(), names(folder.path())),
        (b"<page>1".into(), vec!["a".into()])
    );
    outputs.write(&at("a"), PAGE, b"<page>2").unwrap();
    assert_eq!(fs::metadata(at("a")).unwrap().permissions().mode() & 0o777, 0o600);
}

#[test]
fn stale_outputs_go_and_the_files_of_the_user_stay() {
    let (_folder, at) = folder();
    let plan = || {
        let mut outputs = Outputs::new(NO_INPUTS);
        outputs.plan_folder(&at("out")).unwrap();
        outputs.plan(&at("page"), PAGE).unwrap();
        outputs
    };
    let fill = |tree: &Path| fs::write(tree.join("input"), "1");
    let first = plan();
    for name in ["out/again", "out/stale", "out/edited", "out/sub/stale"] {
        first.write(&at(name), Kind::Listed, b"1").unwrap();
    }
    first.write(&at("page"), PAGE, b"<page>").unwrap();
    first.create_log(&at("out/log.txt")).unwrap();
    for name in ["out/tree", "out/used"] {
        first.write_tree(&at(name), &fill).unwrap();
    }
    for name in ["out/edited", "out/mine", "out/used/core"] {
        fs::write(at(name), "2").unwrap();
    }
    let second = plan();
    second.write(&at("out/again"), Kind::Listed, b"3").unwrap();
    assert_eq!(second.write_tree(&at("out/used"), &fill).unwrap(), at("out/used.2"));
    second.remove_stale(&[]).unwrap();
    assert_eq!(names(&at("out")), [".cpa-outputs", "again", "edited", "mine", "used", "used.2"]);
    assert!(!at("page").exists());
}

#[test]
fn a_shared_folder_keeps_the_outputs_about_other_programs() {
    let (_folder, at) = folder();
    let run = |subject: &str, writes: bool| {
        let mut outputs = Outputs::new(NO_INPUTS).about(subject.into());
        outputs.plan_shared_folder(&at("found")).unwrap();
        if writes {
            outputs.write_tree(&at("found/bug"), &|_| Ok(())).unwrap();
        }
        outputs.remove_stale(&[]).unwrap();
        names(&at("found"))[1..].join(" ")
    };
    assert_eq!([run("a", true), run("b", true), run("a", true)], ["bug", "bug bug.2", "bug bug.2"]);
    assert_eq!(run("a", false), "bug.2");
}
