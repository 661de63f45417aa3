use std::{collections::BTreeSet, fs, path::Path};

use anyhow::{Context, Result};
use askama::Template;
use plotters::prelude::*;

use super::{report::LoadReport, timeline::Interval};
use crate::{
    figures::{self, Figures},
    latencies::Percentiles,
};

/// Colors that people with a color vision deficiency can distinguish (Okabe and Ito).
const COLORS: [RGBColor; 6] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(204, 121, 167),
    RGBColor(230, 159, 0),
    RGBColor(86, 180, 233),
];

#[derive(Template)]
#[template(path = "report.html")]
struct Page {
    build: &'static str,
    command: String,
    sections: Vec<Section>,
}

struct Section {
    title: &'static str,
    rows: Vec<Vec<String>>,
    plots: Vec<Plot>,
}

struct Plot {
    title: &'static str,
    /// Contains only numbers and constant text.
    svg: String,
    /// The name and the CSS color of each line.
    legend: Vec<(String, String)>,
}

/// A name, and values at seconds after the start.
type Line = (String, Vec<(f64, f64)>);

/// Writes the reports as one page that loads no other file.
pub(super) fn write(path: &Path, reports: &[LoadReport]) -> Result<()> {
    let words = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
    let page = Page {
        build: figures::build_name(),
        command: words.collect::<Vec<_>>().join(" "),
        sections: reports.iter().map(section).collect::<Result<_>>()?,
    };
    fs::write(path, page.render()?).with_context(|| format!("--report {}", path.display()))
}

fn section(report: &LoadReport) -> Result<Section> {
    let intervals = &report.intervals;
    let line = |name: &str, value: &dyn Fn(&Interval) -> Option<f64>| -> Line {
        (name.to_owned(), intervals.iter().filter_map(|it| Some((it.end_s, value(it)?))).collect())
    };
    let latency = |name, pick: fn(Percentiles) -> f64| line(name, &|it| it.latency_ms.map(pick));
    let roles: BTreeSet<&String> = intervals.iter().flat_map(|it| it.cores.keys()).collect();
    let cores = roles.into_iter().map(|role| line(role, &|it| it.cores.get(role).copied()));
    let percentiles =
        vec![latency("p50", |it| it.p50), latency("p95", |it| it.p95), latency("p99", |it| it.p99)];
    let end_s = intervals.last().map_or(1.0, |it| it.end_s);
    let plots = [
        match report.bytes {
            0 => ("Operations per second", vec![line("all clients", &|it| Some(it.done_per_s))]),
            _ => ("Throughput, MiB/s", vec![line("all clients", &|it| Some(it.mib_per_s))]),
        },
        ("Latency, ms", percentiles),
        ("Processor time by role, cores", cores.collect()),
    ];
    let plots = plots.into_iter().map(|(title, lines)| plot(title, lines, end_s));
    let plots = plots.collect::<Result<_>>()?;
    Ok(Section { title: report.heads()[0], rows: report.rows(), plots })
}

fn plot(title: &'static str, lines: Vec<Line>, end_s: f64) -> Result<Plot> {
    let top = lines.iter().flat_map(|(_, points)| points).map(|it| it.1).fold(0.01, f64::max);
    let (mut svg, mut legend) = (String::new(), Vec::new());
    {
        let area = SVGBackend::with_string(&mut svg, (400, 240)).into_drawing_area();
        let mut chart = ChartBuilder::on(&area)
            .margin(8)
            .x_label_area_size(36)
            .y_label_area_size(48)
            .build_cartesian_2d(0.0..end_s * 1.02, 0.0..top * 1.1)?;
        chart
            .configure_mesh()
            .x_desc("seconds")
            .x_labels(6)
            .y_labels(6)
            .max_light_lines(0)
            .label_style(("sans-serif", 15))
            .draw()?;
        for ((name, points), color) in lines.into_iter().zip(COLORS.iter().cycle()) {
            let style = color.filled().stroke_width(2);
            chart.draw_series(LineSeries::new(points, style).point_size(2))?;
            legend.push((name, format!("rgb({} {} {})", color.0, color.1, color.2)));
        }
        area.present()?;
    }
    Ok(Plot { title, svg, legend })
}
