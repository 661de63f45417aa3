//! Tables as spreadsheets and other systems save them.

use std::io::{Cursor, Write};

use zip::{ZipWriter, write::SimpleFileOptions};

use super::{
    ImportKind::{Cases, Persons, Stations, Units},
    *,
};

fn office(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/../../tests/office/{name}", env!("CARGO_MANIFEST_DIR"))).expect(name)
}

#[track_caller]
fn commands(kind: ImportKind, file: impl AsRef<[u8]>) -> Vec<RecordsCommand> {
    let plan = plan(kind, file.as_ref(), None).expect("a table");
    assert_eq!(plan.faults, []);
    assert!(!plan.commands.is_empty());
    plan.commands.into_iter().map(|it| it.command).collect()
}

/// Returns all errors and warnings.
fn remarks(kind: ImportKind, file: impl AsRef<[u8]>) -> String {
    match plan(kind, file.as_ref(), None) {
        Err(error) => error.to_string(),
        Ok(Plan { faults, warnings, .. }) => {
            let warnings = warnings.iter().map(|it| format!("warning: {it}"));
            faults.iter().map(|it| format!("error: {it}")).chain(warnings).collect()
        }
    }
}

#[test]
fn other_layouts_give_the_same_commands_without_a_remark() {
    let clean = String::from_utf8(office("setup/stations.csv")).expect("text");
    let mut files =
        Vec::from(["\t", "，", "；", "|", " , ", ",,"].map(|it| clean.replace(',', it)));
    files.extend([
        format!("sep=^\n{}", clean.replace(',', "^")),
        format!("\"Stations; all, as of May\"\n\n{clean}\n,,\nid,unit,active\n"),
        clean.replace('\n', &format!("{}\n", ",".repeat(16_381))),
        clean.replace("yes", "yes,"),
        clean.replace("active", "active,"),
        clean.replace(",active", "").replace(",yes", ""),
        clean.replace("id,unit,active", "*设备编号,所属单位（必填）,状 态").replace("yes", "是"),
        clean.replace("station-market", "=\"station-market\""),
        clean.replace("station-market", "\u{200b}'station-market\t"),
    ]);
    for file in files {
        assert_eq!(commands(Stations, &file), commands(Stations, &clean), "{file:.200}");
        assert_eq!(remarks(Stations, &file), "");
    }
    assert_eq!(
        commands(
            Cases,
            "案号,案件类型,单位,保管员,执法人员,密级\nC,行政处罚,u,z,\"1、2\n3\",Trade Secret"
        ),
        commands(
            Cases,
            "id,case_type,unit,custodian,officers,classification\nC,penalty,u,z,1;2;3,trade-secret"
        ),
    );
}

#[test]
fn nothing_is_ignored_or_misread_without_a_remark() {
    for (file, expected) in [
        ("id,title,parent,备注\na,A,,x", "warning: line 1: unknown columns are ignored: \"备注\""),
        ("id,title,above\na,A,b", "error: line 1: parent: the column is missing"),
        ("a,A\nid,title\nb,B", "warning: line 1: is ignored"),
        ("id,title\na,A\n合计,1", "warning: line 3: is ignored"),
        ("id,title,\na,A, B", "warning: line 2: columns without a name"),
        ("id,title,parent\na,A, B,\nb,B,", "error: line 2: has 4 cells"),
        ("id,title,parent,x\na,A,,\"x\nb,B,,\"y\"", "error: line 2: a quote is not closed"),
        ("a,A\nb,B", "error: line 1: no line names the columns"),
        ("id,title\n110455.0,A", "error: line 2: id: \"110455.0\" was turned into a decimal"),
        ("id,title\n1.10E+17,A", "error: line 2: id: \"1.10E+17\" was rounded"),
        ("id,title\n123456789012345000,A", "rounded to 15 digits"),
        ("id,title\n17-Apr,A", "turned into a date"),
        ("id,title\n4月17日,A", "turned into a date"),
        ("id,title\na,#REF!", "error: line 2: title: \"#REF!\" is an error value"),
        ("id,title\na,???", "lost characters"),
        ("id,title\na,да", "warning: was read as UTF-8"),
        ("id,title\na,张三\nb,лƽ", "and not \"谢平\""),
        ("<html><table>", "is HTML or XML"),
    ] {
        let found = remarks(Units, file);
        assert!(found.contains(expected), "{file}: {found}");
    }
    for title in ["José Müller", "Иван", "中文", "买买提·艾力", "\"Blue\" market"] {
        let file = format!("id,title\na,{title}");
        assert_eq!(remarks(Units, &file), "");
        let RecordsCommand::UpdateOrgUnit(it) = &commands(Units, &file)[0] else {
            panic!("a unit")
        };
        assert_eq!(it.org_unit.title, title);
    }
    assert_eq!(commands(Units, "id,title\na,A\u{a0}B"), commands(Units, "id,title\na,A B"));
    let joined = "id,case_type,unit,custodian,parties\nC,penalty,u,z,王大伟、李小梅=证人";
    assert!(remarks(Cases, joined).starts_with("warning: line 2: parties: "));
    assert!(remarks(Units, b"\xd0\xcf\x11\xe0").contains("password-protected"));
}

/// Returns a workbook whose sheets have the header `id, unit`, and then these rows.
fn workbook(sheets: &[&str], after_rows: &str) -> Vec<u8> {
    let relation =
        |id: &str, kind: &str| format!("<Relationship Id='{id}' Type='x/{kind}' Target='{id}'/>");
    let strings = "<sst><si><t>id</t></si><si><r><t>un</t></r><r><t>&#105;_x0074_</t></r><rPh><t>x</t></rPh></si></sst>";
    let styles = "<s><numFmt numFmtId='164' formatCode='000000'/><numFmt numFmtId='165' formatCode='00-00'/>\
        <xf/><cellXfs><xf/><xf numFmtId='164'/><xf numFmtId='14'/><xf numFmtId='165'/></cellXfs></s>";
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    let mut add = |name: &str, text: &str| {
        zip.start_file(format!("xl/{name}"), SimpleFileOptions::default()).expect("started");
        zip.write_all(text.as_bytes()).expect("written");
    };
    add("strings", strings);
    add("styles", styles);
    let mut relations = relation("strings", "sharedStrings") + &relation("styles", "styles");
    let mut names = String::new();
    for (at, rows) in sheets.iter().enumerate() {
        let header = "<row><c t='s'><v>0</v></c><c t='s'><v>1</v></c></row>";
        add(&at.to_string(), &format!("<w><sheetData>{header}{rows}</sheetData>{after_rows}</w>"));
        relations += &relation(&at.to_string(), "worksheet");
        names += &format!("<sheet name='S{at}' r:id='{at}'/>");
    }
    add("workbook.xml", &format!("<w>{names}</w>"));
    add("_rels/workbook.xml.rels", &format!("<r>{relations}</r>"));
    zip.finish().expect("finished").into_inner()
}

#[test]
fn a_workbook_gives_what_its_cells_show() {
    let rows = "<row><c s='1'><v>4218</v></c><c t='str'><f>X1</f><v>u</v></c></row>\
                <row r='5' hidden='1'><c r='A5'><v>1.10455E5</v></c><c r='XFD5'/></row>";
    let file = workbook(&[rows], "<mergeCell ref='B2:B5'/>");
    assert_eq!(commands(Stations, &file), commands(Stations, "id,unit\n004218,u\n110455,u"));
    assert_eq!(remarks(Stations, &file), "warning: hidden rows are read too; the first is line 5");
    for (cell, expected) in [
        ("<c s='2'><v>46129</v></c>", "was turned into a date"),
        ("<c s='3'><v>1234</v></c>", "shows as other text"),
        ("<c><v>1.23456789012345E+17</v></c>", "rounded to 15 digits"),
        ("<c><f>X1</f><v/></c>", "is a formula"),
        ("<c t='e'><v>#N/A</v></c>", "is an error value"),
    ] {
        let found =
            remarks(Stations, workbook(&[&format!("<row>{cell}<c><v>1</v></c></row>")], ""));
        assert!(found.starts_with("error: line 2: id: ") && found.contains(expected), "{found}");
    }
}

#[test]
fn a_cell_that_can_show_another_value_gets_a_warning() {
    for (cell, expected) in [
        ("<c s='1'><v>12.5</v></c>", "decimal number"),
        ("<c><v>2024.1</v></c>", "decimal number"),
        ("<c t='b'><v>1</v></c>", "truth value"),
        ("<c><f>1+122</f><v>0</v></c>", "formula"),
    ] {
        let found =
            remarks(Stations, workbook(&[&format!("<row>{cell}<c><v>1</v></c></row>")], ""));
        assert!(found.starts_with("warning: line 2: id: ") && found.contains(expected), "{found}");
    }
    let sound = "<row><c><f>1+122</f><v>123</v></c><c><v>0</v></c></row>";
    assert_eq!(remarks(Stations, workbook(&[sound], "")), "");
    assert_eq!(remarks(Stations, "id,unit,active\ns,u,TRUE"), "");
}

#[test]
fn one_of_several_sheets_must_be_chosen() {
    let file = workbook(&["", "<row><c><v>7</v></c><c><v>8</v></c></row>"], "");
    assert!(remarks(Stations, &file).contains(r#""S0", "S1" have the columns"#));
    assert_eq!(plan(Stations, &file, Some("S1")).expect("a sheet").commands[0].id, "7");
    assert!(plan(Stations, &file, Some("S2")).is_err());
}

#[test]
fn i10_a_damaged_or_inflated_workbook_is_rejected_or_read_unchanged() {
    let genuine = office("persons-xlsx.xlsx");
    let expected = commands(Persons, &genuine);
    for at in (0..genuine.len()).step_by(23) {
        let mut changed = genuine.clone();
        changed[at] ^= 0x55;
        if remarks(Persons, &changed).is_empty() {
            assert_eq!(commands(Persons, &changed), expected, "byte {at}");
        }
        assert_ne!(remarks(Persons, &genuine[..at]), "", "{at} bytes");
    }
    let mut file = workbook(&[""], "");
    let entry = file.windows(4).position(|it| it == b"PK\x01\x02").expect("a directory");
    // The highest byte of the size of the first part.
    file[entry + 27] = 0x7f;
    assert!(remarks(Stations, file).contains("256 MiB"));
}
