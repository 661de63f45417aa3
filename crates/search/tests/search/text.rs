use custos_core::{
    Descriptor, ErrorKind,
    search::{Search, SearchFilter},
};
use custos_search::Commit;

use crate::world::{World, developer, video};

#[test]
fn text_of_any_script_is_found_in_memory_and_on_disk() {
    let long = "x".repeat(4000);
    let table: [(&str, &[&str], &[&str]); 9] = [
        (
            "Vendors parked at the South Gate",
            &["vendor", "PARKING", "south-gate", "ＳＯＵＴＨ"],
            &["gate south", "out"],
        ),
        (
            "南门市场，无证摊贩",
            &["南", "门市", "南门市场", "市场,无证", "南门 市场"],
            &["门南", "南市", "场无", "南门场"],
        ),
        ("人民路88号京A12345", &["88号", "路88", "京a12345", "A 12345", "12345"], &["8号", "人路"]),
        ("哈哈哈", &["哈哈", "哈哈哈"], &["哈哈哈哈"]),
        ("VID_0042.MP4", &["vid0042", "0042.mp4"], &["vid mp4"]),
        ("Café Straße ΟΔΌΣ", &["cafe", "STRASSE", "οδος"], &["caf"]),
        ("남대문시장 ตลาดน้ำ カメラ", &["대문", "ตลาด", "ｶﾒﾗ"], &["문대"]),
        ("سُوق الجنوب рынок बाज़ार", &["سوق", "الْجَنُوب", "РЫНОК", "बाज़ार"], &["рын"]),
        (&long, &[&long], &[&long[1..]]),
    ];
    let mut world = World::new();
    let ids = table.map(|(text, ..)| {
        world.put(Descriptor {
            note: Some(text.into()),
            location: Some("square".into()),
            ..video(-9)
        })
    });
    for commit in [Commit::WhenFull, Commit::Now] {
        world.update(commit);
        let find = |text: &str| {
            world.find(&developer(), SearchFilter { text: vec![text.into()], ..Default::default() })
        };
        for ((_, matching, others), id) in table.iter().zip(ids) {
            matching.iter().for_each(|text| assert_eq!(find(text), [id], "{text}"));
            others.iter().for_each(|text| assert_eq!(find(text), [], "{text}"));
        }
        assert_eq!(find("square vendors"), [], "a phrase does not span two fields");
    }
}

#[test]
fn i10_no_search_term_damages_the_index() {
    let mut world = World::new();
    let search = |world: &World, text| {
        world.index.search(
            &developer(),
            &Search { filter: SearchFilter { text, ..Default::default() }, ..Default::default() },
        )
    };
    for text in [
        vec![String::new()],
        vec!["*".into()],
        vec!["🎥\0".into()],
        vec!["南".repeat(2000)],
        vec!["a".into(); 17],
    ] {
        let error = search(&world, text).expect_err("rejected");
        assert!(
            error.kind() == ErrorKind::Invalid && error.to_string().contains("filter.text"),
            "{error}"
        );
    }
    let random = &mut world.random;
    let mut character = || {
        let last = random.choice(['~', '\u{3000}', '\u{ffff}', char::MAX]);
        random.char(' '..=last.expect("four"))
    };
    let mut texts: Vec<String> = (0..100)
        .map(|_| (0..40).map(|_| character()).filter(|c| !c.is_control()).collect())
        .collect();
    texts.push("哈".repeat(1365));
    for text in &texts {
        world.put(Descriptor { note: Some(text.clone()), ..video(-9) });
    }
    world.update(Commit::Now);
    for text in texts {
        assert_eq!(
            search(&world, vec![text.clone()]).expect("valid").total_size,
            Some(1),
            "{text:?}"
        );
    }
}
