using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Tests.Fakes;

/// <summary>A seeded history of views that share their indexes, as a node's do. JSON is written with single quotes.</summary>
sealed class ChangingViews
{
    readonly Random random = new(11);

    public List<ClusterIndex> All { get; } = [new(new FakeCluster().WithNode("n1", "containers").View())];

    public ClusterView Last => All[^1].View;

    public T One<T>(params T[] choices) => choices[random.Next(choices.Length)];

    /// <summary>Creates, replaces or removes an object. Some are being deleted, or have lost their name.</summary>
    /// <param name="fields">Each as <c>path=JSON</c>.</param>
    public void Write(string kind, string @namespace, string name, params string[] fields)
    {
        var called = new ObjectName(kind, @namespace, name);
        var written = new ObjectView(
            new Uid(1, StableHash.Of(called.ToString())), called, "v1", default, 1, Last.Version + 1,
            random.Next(10) == 0 ? new Deletion(Last.At, default) : null, NameConflict: random.Next(10) == 0,
            [.. fields.Select(text => text.Split('=', 2)).Select(pair => new ObjectField(pair[0], Json(pair[1])))]);
        Add(Last with { ObjectIndex = Last.ObjectIndex.With([written], random.Next(4) == 0 ? [] : [written]) });
    }

    /// <summary>Creates, replaces or removes a pod without a node.</summary>
    public void WritePod(string @namespace, string labels, string spec)
    {
        var template = PodTemplateReader.TryRead(Json($"{{'metadata':{{'labels':{labels}}},'spec':{spec}}}"), out _)!;
        var id = new PodId(new Uid(2, StableHash.Of(@namespace)), random.Next(5), 0);
        var pod = new PodView(
            id, $"web-{id.Ordinal}", @namespace, $"{id}", new("Deployment", @namespace, "web"), id.Workload, template, Last.At,
            Last.Version + 1, false, null, "", One(PodPhase.Pending, PodPhase.Pending, PodPhase.Failed), "", null, []);
        Add(Last with { PodIndex = Last.PodIndex.With([pod], random.Next(4) == 0 ? [] : [pod]) });
    }

    /// <summary>Checks some views while they are the newest, and then all of them in any order, on several threads.</summary>
    public void Run(int steps, Action change, Action<ClusterIndex> check)
    {
        for (var step = 0; step < steps; step++)
        {
            change();
            if (random.Next(3) == 0) check(All[^1]);
        }
        Parallel.ForEach(All.OrderBy(_ => random.Next()).ToArray(), new ParallelOptions { MaxDegreeOfParallelism = 4 }, check);
    }

    static byte[] Json(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));

    void Add(ClusterView view) => All.Add(new(view with { Version = view.Version + 1 }));
}
