namespace Gossip.Bench.Peers.Kubernetes.Placement;

enum Rule
{
    None,
    Spread,
    AntiAffinity,
    Zone,
    PreferredSpread,
    PreferredAntiAffinity,
}

/// <param name="Zone">Where <see cref="Rule.Zone"/> puts the pods.</param>
sealed record Deployment(string Name, int Replicas, Rule Rule = Rule.None, int MilliCpu = 10, int Mebibytes = 16, string Zone = "")
{
    public string Manifest() => Manifests.Deployment(Name, Replicas, RuleJson() + Manifests.IdleSpec(MilliCpu, Mebibytes));

    string RuleJson() => Rule switch
    {
        Rule.Spread => Manifests.EvenOverZones(Name),
        Rule.AntiAffinity => Manifests.OnePerNode(Name),
        Rule.Zone => Manifests.InZone(Zone),
        Rule.PreferredSpread => Manifests.EvenOverZones(Name, otherwise: "ScheduleAnyway"),
        Rule.PreferredAntiAffinity => Manifests.PreferablyOnePerNode(Name),
        _ => "",
    };
}

/// <summary>The Deployments of one row, and the nodes that they are placed on.</summary>
/// <param name="Headroom">The nodes' capacity, as a multiple of the pods.</param>
sealed record Workload(string Title, int Nodes, Deployment[] Deployments, double Headroom = 1.1)
{
    /// <summary>As in <c>cluster.sh</c>.</summary>
    public const int MaxZones = 5;

    public int Pods { get; } = Deployments.Sum(deployment => deployment.Replicas);

    public int PodsPerNode => Math.Max(110, (int)Math.Round(Pods * Headroom / Nodes));

    /// <summary>How many single pods may be created in another namespace during the burst.</summary>
    public int MaxProbes { get; private init; }

    public static string ZoneOf(int node) => $"z{node % MaxZones}";

    public static Workload Plain(int nodes, int pods) => new($"{pods:N0} replicas on {nodes} nodes", nodes, [new("web", pods)]);

    public static Workload Spread(int nodes, int pods) =>
        new($"{pods:N0} replicas on {nodes} nodes, with hard zone spread", nodes, [new("web", pods, Rule.Spread)]);

    public static Workload AntiAffinity(int nodes, int pods)
    {
        Deployment[] all = [.. Enumerable.Range(0, pods / nodes).Select(n => new Deployment($"web-{n}", nodes, Rule.AntiAffinity))];
        return new($"{all.Length:N0} Deployments of {nodes} with anti-affinity", nodes, all);
    }

    /// <summary>The same in every run. The nodes are half empty, so that no order of placing can leave a pod without a node.</summary>
    public static Workload Mixed(int nodes, int pods)
    {
        var random = new Random(1);
        Deployment[] all = [.. Enumerable.Range(0, pods / 5).Select(Draw)];
        return new($"{all.Length:N0} mixed Deployments on {nodes} nodes", nodes, all, Headroom: 2);

        Deployment Draw(int number)
        {
            var rule = Pick(Enum.GetValues<Rule>());
            var replicas = Math.Min(random.Next(1, 11), rule == Rule.AntiAffinity ? nodes : int.MaxValue);
            return new($"web-{number}", replicas, rule, Pick([10, 20, 50, 100]), Pick([16, 32, 64, 256]), ZoneOf(random.Next(nodes) + 1));
        }

        T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];
    }

    public static Workload WithProbes(int nodes, int pods) =>
        new($"{pods:N0} replicas on {nodes} nodes, beside single pods", nodes, [new("web", pods)], Headroom: 1.5) { MaxProbes = pods / 4 };
}
