using System.Globalization;
using System.Net;
using System.Text;

namespace ActorCluster.Simulation.Tests;

/// <summary>One line of a chart, with a value for each label on the horizontal axis.</summary>
sealed record ChartLine(string Name, IReadOnlyList<double> Values);

/// <summary>Renders a simple SVG line chart with evenly spaced labels, a marker at each point, and one vertical axis that starts at 0.</summary>
static class LineChart
{
    const int Width = 640, Height = 360, Left = 70, Right = 20, Top = 50, Bottom = 80, Steps = 5;
    static readonly string[] Colours = ["#1b6ca8", "#c0392b", "#2e8b57", "#8e6c1f"];

    /// <summary>Returns the chart as SVG text.</summary>
    /// <param name="title">The title above the chart.</param>
    /// <param name="unit">The label of the vertical axis.</param>
    /// <param name="labels">The labels along the horizontal axis.</param>
    /// <param name="lines">Up to four lines. Values that are not finite are omitted.</param>
    public static string Svg(string title, string unit, IReadOnlyList<string> labels, IReadOnlyList<ChartLine> lines)
    {
        var most = lines.SelectMany(l => l.Values).Where(double.IsFinite).DefaultIfEmpty(1).Max();
        var top = RoundUp(most <= 0 ? 1 : most);
        var svg = new StringBuilder();
        svg.AppendLine(
            Format($"""<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {Width} {Height}" font-family="sans-serif" font-size="12">"""));
        svg.AppendLine(Format($"""<rect width="{Width}" height="{Height}" fill="white"/>"""));
        svg.AppendLine(Format($"""<text x="{Width / 2}" y="24" text-anchor="middle" font-size="15">{WebUtility.HtmlEncode(title)}</text>"""));
        for (var step = 0; step <= Steps; step++)
        {
            var y = Y(top * step / Steps, top);
            svg.AppendLine(Format($"""<line x1="{Left}" y1="{y:F1}" x2="{Width - Right}" y2="{y:F1}" stroke="#ddd"/>"""));
            svg.AppendLine(Format($"""<text x="{Left - 8}" y="{y + 4:F1}" text-anchor="end">{top * step / Steps:0.##}</text>"""));
        }

        svg.AppendLine(Format(
            $"""<text x="16" y="{Height / 2}" text-anchor="middle" transform="rotate(-90 16 {Height / 2})">{WebUtility.HtmlEncode(unit)}</text>"""));
        for (var i = 0; i < labels.Count; i++)
            svg.AppendLine(Format(
                $"""<text x="{X(i, labels.Count):F1}" y="{Height - Bottom + 20}" text-anchor="middle">{WebUtility.HtmlEncode(labels[i])}</text>"""));
        for (var line = 0; line < lines.Count; line++) Draw(svg, lines[line], line, lines.Count, top);
        return svg.AppendLine("</svg>").ToString();
    }

    static void Draw(StringBuilder svg, ChartLine line, int index, int count, double top)
    {
        var colour = Colours[index % Colours.Length];
        var points = line.Values.Select((value, i) => (X: X(i, line.Values.Count), Value: value)).Where(p => double.IsFinite(p.Value))
            .Select(p => (p.X, Y: Y(p.Value, top))).ToArray();
        var coordinates = string.Join(' ', points.Select(p => Format($"{p.X:F1},{p.Y:F1}")));
        svg.AppendLine(Format($"""<polyline fill="none" stroke="{colour}" stroke-width="2" points="{coordinates}"/>"""));
        foreach (var (x, y) in points) svg.AppendLine(Format($"""<circle cx="{x:F1}" cy="{y:F1}" r="3.5" fill="{colour}"/>"""));
        var place = Left + ((Width - Left - Right) * index / count);
        svg.AppendLine(Format($"""<rect x="{place}" y="{Height - 28}" width="12" height="12" fill="{colour}"/>"""));
        svg.AppendLine(Format($"""<text x="{place + 18}" y="{Height - 18}">{WebUtility.HtmlEncode(line.Name)}</text>"""));
    }

    static double X(int index, int count) => Left + ((Width - Left - Right) * (index + 0.5) / count);

    static double Y(double value, double top) => Height - Bottom - ((Height - Top - Bottom) * value / top);

    /// <summary>Rounds a value up to the next of 1, 2, 2.5, 5, 10, and so on.</summary>
    static double RoundUp(double value)
    {
        var power = Math.Pow(10, Math.Floor(Math.Log10(value)));
        foreach (var factor in (double[])[1, 2, 2.5, 5])
            if (value <= factor * power) return factor * power;
        return 10 * power;
    }

    static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
