using System.Xml.Linq;

namespace Gossip.Bench.Convergence;

/// <summary>A panel for each scenario, at the largest size that ran: the share of converged nodes over a logarithmic time axis.</summary>
static class ConvergencePlot
{
    const int Columns = 3, Width = 250, Height = 140, Left = 50, Top = 70, GapX = 50, GapY = 70;
    const string GossipColour = "#d9601a", BaselineColour = "#5b6b80";

    /// <summary>The axis spans 1 ms to 1,000 s.</summary>
    const int Decades = 6;

    static readonly XNamespace Svg = "http://www.w3.org/2000/svg";
    static readonly string[] Ticks = ["1 ms", "10", "100", "1 s", "10", "100", "1,000"];

    public static XElement Draw(IReadOnlyDictionary<ConvergenceCase, ConvergenceResult> results)
    {
        var scenarios = results.Keys.GroupBy(row => row.Scenario).OrderBy(rows => rows.Key).ToList();
        var height = Top + (scenarios.Count + Columns - 1) / Columns * (Height + GapY) - 30;
        var svg = Element("svg", ("width", Left + Columns * (Width + GapX) - 20), ("height", height), ("font-family", "sans-serif"));
        svg.Add(Element("rect", ("width", "100%"), ("height", "100%"), ("fill", "white")));
        svg.Add(Text(Left, 26, "Nodes that have converged, over virtual time", 15));
        foreach (var (i, isBaseline, loss) in (ReadOnlySpan<(int, bool, int)>)[(0, false, 0), (1, false, 10), (2, true, 0), (3, true, 10)])
        {
            var x = 470 + i * 110;
            var label = loss > 0 ? "10 % loss" : isBaseline ? "memberlist" : "Gossip";
            svg.Add(Line($"M{x} 22h22", isBaseline, loss), Text(x + 27, 26, label, 12));
        }
        foreach (var (i, rows) in scenarios.Index())
        {
            var nodes = rows.Max(row => row.Nodes);
            var panel = Panel(FormattableString.Invariant($"{rows.Key}, {nodes:N0} nodes"));
            panel.SetAttributeValue("transform", $"translate({Left + i % Columns * (Width + GapX)} {Top + i / Columns * (Height + GapY)})");
            foreach (var row in rows.Where(row => row.Nodes == nodes).OrderBy(row => (!row.IsBaseline, row.LossPercent)))
                panel.Add(Line(PathOf(results[row]), row.IsBaseline, row.LossPercent));
            svg.Add(panel);
        }
        return svg;
    }

    static XElement Panel(string title)
    {
        var panel = Element("g");
        panel.Add(Text(0, -10, title, 13), Text(-6, 4, "100 %", 10, "end"), Text(-6, Height + 4, "0", 10, "end"));
        foreach (var (i, tick) in Ticks.Index())
        {
            var x = Width * i / Decades;
            panel.Add(Element("path", ("d", $"M{x} 0v{Height}"), ("stroke", "#e2e5ea")), Text(x, Height + 16, tick, 10, "middle"));
        }
        return panel;
    }

    static string PathOf(ConvergenceResult result)
    {
        static double X(TimeSpan at) => Width * Math.Clamp(Math.Log10(at.TotalMilliseconds), 0, Decades) / Decades;
        var steps = result.Curve.Select(point => FormattableString.Invariant($"H{X(point.At):0.#}V{Height * (1 - point.Share):0.#}"));
        return $"M0 {Height}{string.Concat(steps)}";
    }

    static XElement Line(string path, bool isBaseline, int lossPercent) => Element(
        "path", ("d", path), ("fill", "none"), ("stroke", isBaseline ? BaselineColour : GossipColour), ("stroke-width", 2),
        ("stroke-dasharray", lossPercent > 0 ? "4 3" : "none"));

    static XElement Text(int x, int y, string text, int size, string anchor = "start")
    {
        var element = Element("text", ("x", x), ("y", y), ("font-size", size), ("text-anchor", anchor));
        element.Value = text;
        return element;
    }

    static XElement Element(string name, params (string Name, object Value)[] attributes) =>
        new(Svg + name, attributes.Select(attribute => new XAttribute(attribute.Name, attribute.Value)));
}
