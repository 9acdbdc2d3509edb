// SPDX-License-Identifier: Apache-2.0
//! Chart rendering with `plotters`. The font is embedded, so no system fonts are needed.

use anyhow::{Result, anyhow};
use itertools::Itertools;
use plain_text::{one_line, xml_characters};
use plotters::coord::Shift;
use plotters::coord::ranged1d::{AsRangedCoord, ValueFormatter};
use plotters::prelude::*;
use quick_xml::escape::escape;

use crate::units::significant;

/// A palette for colour-blind readers, after Okabe and Ito (2008).
const COLOURS: [u32; 8] =
    [0x000000, 0x0072b2, 0xd55e00, 0x009e73, 0xcc79a7, 0xe69f00, 0x56b4e9, 0x8a6d00];
const FONT: &str = "sans-serif";
/// Width without the legend, in pixels.
const WIDTH: i32 = 760;
/// Height of a legend entry, in pixels.
const LINE: i32 = 17;

/// Coordinates and a tooltip.
pub(super) type Point = (f64, f64, String);

/// An axis. Points outside `from..=to` are clamped.
#[derive(Clone)]
pub(super) struct Axis {
    pub label: String,
    log: bool,
    from: f64,
    to: f64,
}

impl Axis {
    /// An axis that spans the values; if logarithmic, the positive ones in whole decades.
    pub(super) fn around(label: &str, log: bool, values: impl Iterator<Item = f64>) -> Axis {
        let values = values.filter(|value| value.is_finite() && (!log || *value > 0.0));
        let (min, max) = values.minmax().into_option().unwrap_or((0.1, 0.9));
        let (from, to) = if log {
            (10_f64.powf(min.log10().floor()), 10_f64.powf((max * 1.001).log10().ceil()))
        } else {
            (min.min(0.0), if max > 0.0 { max * 1.04 } else { 1.0 })
        };
        Axis { label: label.into(), log, from, to }
    }
}

/// Named series of points on two axes.
pub(crate) struct Chart {
    pub title: String,
    pub(super) x: Axis,
    pub(super) y: Axis,
    pub(super) series: Vec<(String, Vec<Point>)>,
    /// Whether this is a scatter plot, which shows the diagonal and does not connect its points.
    pub(super) scatter: bool,
}

impl Chart {
    /// Renders an SVG document with a tooltip on each marker.
    pub(crate) fn svg(&self) -> Result<String> {
        let mut svg = String::new();
        let tooltips = self.draw(SVGBackend::with_string(&mut svg, self.size()))?;
        Ok(xml_characters(&svg.replace("</svg>", &(tooltips + "</svg>"))).into_owned())
    }

    /// Renders a PNG image.
    pub(crate) fn png(&self) -> Result<Vec<u8>> {
        let (width, height) = self.size();
        let (mut pixels, mut bytes) = (vec![0; 3 * width as usize * height as usize], Vec::new());
        self.draw(BitMapBackend::with_buffer(&mut pixels, (width, height)))?;
        let mut encoder = png::Encoder::new(&mut bytes, width, height);
        encoder.set_color(png::ColorType::Rgb);
        encoder.write_header()?.write_image_data(&pixels)?;
        Ok(bytes)
    }

    fn size(&self) -> (u32, u32) {
        let longest = self.series.iter().map(|(name, _)| name.len().min(60)).max().unwrap_or(0);
        (
            WIDTH as u32 + 30 + 8 * longest as u32,
            520.max(80 + LINE * self.series.len() as i32) as u32,
        )
    }

    /// Draws the chart and returns SVG elements for the tooltips, which `plotters` lacks.
    fn draw(&self, backend: impl DrawingBackend<ErrorType: 'static>) -> Result<String> {
        plotters::style::register_font(FONT, FontStyle::Normal, dejavu::sans::regular())
            .map_err(|_| anyhow!("the embedded font is invalid"))?;
        let area = backend.into_drawing_area();
        let (x, y) = (self.x.from..self.x.to, self.y.from..self.y.to);
        match (self.x.log, self.y.log) {
            (true, _) => self.draw_scaled(&area, x.log_scale(), y.log_scale()),
            (false, true) => self.draw_scaled(&area, x, y.log_scale()),
            (false, false) => self.draw_scaled(&area, x, y),
        }
    }

    fn draw_scaled(
        &self,
        area: &DrawingArea<impl DrawingBackend<ErrorType: 'static>, Shift>,
        x: impl AsRangedCoord<Value = f64, CoordDescType: ValueFormatter<f64>>,
        y: impl AsRangedCoord<Value = f64, CoordDescType: ValueFormatter<f64>>,
    ) -> Result<String> {
        area.fill(&WHITE)?;
        let (field, _) = area.split_horizontally(WIDTH);
        let mut builder = ChartBuilder::on(&field);
        builder
            .caption(one_line(&self.title), (FONT, 19))
            .margin(16)
            .x_label_area_size(44)
            .y_label_area_size(64);
        let mut chart = builder.build_cartesian_2d(x, y)?;
        let mut mesh = chart.configure_mesh();
        mesh.x_desc(one_line(&self.x.label))
            .y_desc(one_line(&self.y.label))
            .label_style((FONT, 15));
        mesh.x_label_formatter(&tick).y_label_formatter(&tick).max_light_lines(0).draw()?;
        let pixel = |x: f64, y: f64| {
            chart.backend_coord(&(x.clamp(self.x.from, self.x.to), y.clamp(self.y.from, self.y.to)))
        };
        if self.scatter {
            area.draw(&PathElement::new(
                [self.x.from, self.x.to].map(|v| pixel(v, v)),
                BLACK.mix(0.5),
            ))?;
        }
        let mut tooltips = String::new();
        for (index, (name, points)) in self.series.iter().enumerate() {
            let [_, red, green, blue] = COLOURS[index % COLOURS.len()].to_be_bytes();
            let colour = RGBColor(red, green, blue);
            let marker = |at| match index % 3 {
                0 => area.draw(&Circle::new(at, 3, colour.filled())),
                1 => area.draw(&TriangleMarker::new(at, 5, colour.filled())),
                _ => area.draw(&Cross::new(at, 3, colour)),
            };
            let pixels = points.iter().map(|point| pixel(point.0, point.1));
            if !self.scatter {
                area.draw(&PathElement::new(pixels.clone().dedup().collect_vec(), colour))?;
            }
            // Dense markers would hide a line.
            let stride = if self.scatter { 1 } else { points.len().div_ceil(40).max(1) };
            for ((x, y), (_, _, text)) in pixels.zip(points).step_by(stride) {
                marker((x, y))?;
                tooltips += &format!(r#"<circle cx="{x}" cy="{y}" r="5" opacity="0">"#);
                tooltips += &format!("<title>{}</title></circle>\n", escape(one_line(text)));
            }
            let y = 50 + LINE * index as i32;
            marker((WIDTH, y))?;
            area.draw(&Text::new(one_line(name), (WIDTH + 10, y - 6), (FONT, 15)))?;
        }
        area.present()?;
        Ok(tooltips)
    }
}

fn tick(value: &f64) -> String {
    let value: f64 = significant(*value, 3).parse().unwrap_or(*value);
    if value.abs() >= 1e6 { format!("{value:e}") } else { value.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logarithmic_axes_span_whole_decades() {
        let axis = Axis::around("", true, [0.3, 42.0, 0.0].into_iter());
        assert_eq!((axis.from, axis.to), (0.1, 100.0));
    }

    #[test]
    fn empty_charts_render() {
        let [x, y] = [false, true].map(|log| Axis::around("", log, std::iter::empty()));
        let chart = Chart {
            title: String::new(),
            x,
            y,
            series: vec![("a".into(), vec![])],
            scatter: false,
        };
        assert!(chart.svg().is_ok() && chart.png().is_ok());
    }
}
