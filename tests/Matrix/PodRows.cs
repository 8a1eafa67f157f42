namespace Gossip.Matrix;

/// <summary>The matrix's hosts have no runtime, so these rows follow what is stored of pods, and not their programs.</summary>
static class PodRows
{
    static readonly PodKind<int> Kind = new("matrix");

    public static MatrixRow[] All =>
    [
        new("pods", typeof(IGossipPods))
        {
            Parts = _ => 0,
            Declare = (gossip, _) => gossip.AddPods(Kind, (_, pod) => pod.Process("true")).KeepFor(TimeSpan.FromDays(1)),
            Fill = async row =>
            {
                await row.Get<IGossipPods>().StartAsync(Kind, "waiting", 1);
                await (await row.Get<IGossipPods>().StartAsync(Kind, "cancelled", 2)).CancelAsync();
            },
            Verify = async row =>
            {
                await row.Get<IGossipPods>().StartAsync(Kind, "cancelled", 3);
                var pods = await row.Get<IGossipPods>().ListAsync(Kind);
                var found = pods.Select(pod => $"{pod.Id} {pod.Argument} {pod.State}").Order(StringComparer.Ordinal);
                MatrixRows.Expect("cancelled 2 Ended, waiting 1 Waiting", string.Join(", ", found));
            },
        },
        new("host-labels", typeof(IGossipHost))
        {
            Parts = hosts => hosts,
            Repeat = async (row, stop) =>
            {
                await row.Get<IGossipHost>().SetLabelAsync(row.Name, row.Host, stop);
                row.Ran(row.Host);
            },
        },
    ];
}
