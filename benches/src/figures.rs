use serde::Serialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Output {
    Tables,
    /// One JSON object per line.
    Json,
}

/// Figures that can be printed as a table and as JSON.
pub(crate) trait Figures: Serialize {
    /// Returns the names of the columns. The first column is text, the others are numbers.
    fn heads(&self) -> Vec<&'static str>;
    /// Returns one cell for each column in each row.
    fn rows(&self) -> Vec<Vec<String>>;
}

/// Returns the kind of this build, for the comparison of figures.
pub(crate) fn build_name() -> &'static str {
    if cfg!(debug_assertions) { "development" } else { "release" }
}

pub(crate) fn print(figures: &impl Figures, output: Output) -> serde_json::Result<()> {
    match output {
        Output::Json => println!("{}", serde_json::to_string(figures)?),
        Output::Tables => print!("{}", table(&figures.heads(), &figures.rows())),
    }
    Ok(())
}

/// Formats a number with about three significant digits.
pub(crate) fn number(value: f64) -> String {
    match value.abs() {
        size if size >= 100.0 => format!("{value:.0}"),
        size if size >= 10.0 => format!("{value:.1}"),
        size if size >= 0.1 || size == 0.0 => format!("{value:.2}"),
        _ => format!("{value:.3}"),
    }
}

/// Formats a number, or a dash for `None`.
pub(crate) fn maybe(value: Option<f64>) -> String {
    value.map_or_else(|| "–".to_owned(), number)
}

/// Returns `None` if there are no values.
pub(crate) fn median(mut values: Vec<f64>) -> Option<f64> {
    values.sort_by(f64::total_cmp);
    let upper = values.get(values.len() / 2)?;
    Some(upper.midpoint(values[(values.len() - 1) / 2]))
}

fn table(heads: &[&str], rows: &[Vec<String>]) -> String {
    let width = |column: usize| {
        let cells = rows.iter().map(|row| row[column].chars().count());
        cells.chain([heads[column].chars().count()]).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..heads.len()).map(width).collect();
    let heads: Vec<String> = heads.iter().map(|&head| head.to_owned()).collect();
    let mut text = String::new();
    for row in std::iter::once(&heads).chain(rows) {
        let cells = row.iter().zip(&widths).enumerate().map(|(column, (cell, &width))| {
            if column == 0 { format!("{cell:<width$}") } else { format!("{cell:>width$}") }
        });
        let line = cells.collect::<Vec<_>>().join("  ");
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_aligned() {
        let rows = vec![
            vec!["put".to_owned(), number(1234.5), maybe(Some(0.0123))],
            vec!["longer name".to_owned(), number(2.71), maybe(None)],
        ];
        let expected =
            ["what         MiB/s    CPU", "put           1234  0.012", "longer name   2.71      –"];
        let text = table(&["what", "MiB/s", "CPU"], &rows);
        assert_eq!(text.lines().collect::<Vec<_>>(), expected);
    }
}
