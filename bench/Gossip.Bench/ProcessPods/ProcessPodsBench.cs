using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Gossip.Runtimes.Processes;

namespace Gossip.Bench.ProcessPods;

/// <summary>
/// What process pods cost, plain and isolated (as root): the runtime on its own for the start of a pod, the end within its
/// grace and a followed log; a real node for a hundred pods at once. Linux only.
/// </summary>
static class ProcessPodsBench
{
    public static Command Create()
    {
        var json = Options.Json();
        var starts = new Option<bool>("--starts") { Description = "Only how long pods take to start" };
        var command = new Command("processpods", "What process pods cost, plain and isolated") { json, starts };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(json), parsed.GetValue(starts)));
        return command;
    }

    static async Task<int> RunAsync(bool asJson, bool onlyStarts)
    {
        var figures = new List<Figure>();
        foreach (var isolation in (ProcessIsolation[])[ProcessIsolation.None, ProcessIsolation.Namespaces])
            if (ProcessRuntime.Obstacle(isolation) is { } obstacle) Console.Error.WriteLine($"{isolation}: not measured: {obstacle}");
            else figures.AddRange(await MeasureAsync(isolation, onlyStarts));
        if (asJson) Console.WriteLine(JsonSerializer.Serialize(figures, Json));
        else Print(figures);
        return 0;
    }

    static async Task<List<Figure>> MeasureAsync(ProcessIsolation isolation, bool onlyStarts)
    {
        var figures = new List<Figure>();
        await using (var one = new RuntimeUnderTest(isolation))
        {
            await one.BeginAsync();
            var starts = await one.StartsAsync(pods: 40);
            Add("pod start, median", Median(starts), "ms");
            Add("pod start, slowest of 40", starts.Max(), "ms");
            if (onlyStarts) return figures;
            Add("stop, furthest from its grace of 1 s", await one.GraceAsync(times: 5), "ms");
            var (watched, followed) = await one.FollowAsync();
            Add("10,000 lines/s, watched", watched, "% of a core");
            Add("10,000 lines/s, followed", followed, "% of a core");
        }
        var (seconds, megabytes) = await HundredPods.MeasureAsync(isolation);
        Add("100 pods on one node", seconds, "s");
        Add("memory of its node above idle", megabytes, "MB");
        return figures;

        void Add(string what, double measured, string unit) =>
            figures.Add(new Figure(isolation.ToString(), what, Math.Round(measured, 2), unit));
    }

    static double Median(List<double> values)
    {
        values.Sort();
        return values[values.Count / 2];
    }

    static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    static void Print(List<Figure> figures)
    {
        foreach (var figure in figures)
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{figure.Isolation,-11} {figure.What,-38} {figure.Measured,9:F2} {figure.Unit}"));
    }

    sealed record Figure(string Isolation, string What, double Measured, string Unit);
}
