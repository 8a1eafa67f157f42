using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Sleep;
using Gossip.Simulation.Sleep;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Three nodes of 400m CPU, with an app and its database, and what an operator may do to them. The database is on n00.</summary>
sealed class SleepingShop
{
    const string Volume = """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """;

    public const string AgainstDatabase = """
        "nodeSelector":{"disk":"ssd"}, "affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[
          {"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"app":"db"}}}]}},
        """;

    /// <summary>None of these stops a running pod.</summary>
    public static readonly SortedDictionary<string, Action<SleepingShop>> Changes = new(StringComparer.Ordinal)
    {
        ["cordon"] = shop => shop.SetNodes("""{"unschedulable":true}"""),
        ["taint"] = shop => shop.SetNodes("""{"taints":[{"key":"reserved","effect":"NoSchedule"}]}"""),
        ["relabel"] = shop => shop.SetNodes("{}", Field(Fields.Labels, """{"disk":"tape"}""")),
        ["low memory"] = shop => shop.SetMemory(isLow: true),
        ["low disk"] = shop => shop.SetFreeDisk(0),
        ["quota"] = shop => shop.Cluster.ApplyOn(0, "ResourceQuota/all", """{"hard":{"pods":"0"}}"""),
        ["limit range"] = shop => shop.Cluster.ApplyOn(0, "LimitRange/all", """{"limits":[{"type":"Container","min":{"cpu":"8"}}]}"""),
        ["delete class"] = shop => shop.Delete(new ObjectName(PriorityClassKind.Kind, "", "shop")),
        ["delete claim"] = shop => shop.Delete(Workloads.NameOf("PersistentVolumeClaim/data")),
        ["delete secret"] = shop => shop.Delete(Workloads.NameOf("Secret/login")),
        ["delete key"] = shop => shop.Cluster.Send<ObjectStored>(0, new ReplaceObject(Workloads.NameOf("ConfigMap/settings"), 0, [])),
        ["large neighbour"] = shop => shop.AddNeighbour("large", "300m", """
            "affinity":{"nodeAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[
              {"weight":100,"preference":{"matchExpressions":[{"key":"disk","operator":"In","values":["ssd"]}]}}]}},
            """),
        ["hostile neighbour"] = shop => shop.AddNeighbour("hostile", "10m", AgainstDatabase),
    };

    readonly SimTraffic traffic;
    readonly bool sleeps;

    public SleepingShop(bool sleeps = true, ulong seed = 1)
    {
        this.sleeps = sleeps;
        Cluster = Cluster.Of(3).Seed(seed).For(20.Seconds());
        traffic = new SimTraffic(Cluster.World);
        Cluster.ApplyOn(0, "PersistentVolumeClaim/data", """{"accessModes":["ReadWriteOnce"]}""");
        Restore();
        Deploy("db", Volume + """ "nodeSelector":{"disk":"ssd"}, "priorityClassName":"shop", """, """
            "resources":{"requests":{"cpu":"300m"}}, "envFrom":[{"secretRef":{"name":"login"}}],
            """);
        Deploy(
            "app", "", """ "env":[{"name":"MODE","valueFrom":{"configMapKeyRef":{"name":"settings","key":"mode"}}}], """,
            """ "gossip.dev/depends-on":"svc/db" """);
        Assert.True(Serves("app"));
    }

    public Cluster Cluster { get; }

    /// <summary>Takes back all <see cref="Changes"/> that can be.</summary>
    public void Restore()
    {
        SetNodes("""{"unschedulable":false,"taints":[]}""", Field(Fields.Labels, "{}"));
        SetMemory(isLow: false);
        SetFreeDisk(1L << 40);
        foreach (var name in (string[])["ResourceQuota/all", "LimitRange/all", "Deployment/large", "Deployment/hostile"])
            Delete(Workloads.NameOf(name));
        Cluster.ApplyOn(0, new ObjectName(PriorityClassKind.Kind, "", "shop"), "{}", Field("value", "0"));
        Cluster.ApplyOn(0, "Secret/login", "{}", Field("data.password", "\"eA==\""));
        Cluster.ApplyOn(0, "ConfigMap/settings", "{}", Field("data.mode", "\"live\""));
    }

    public void Deploy(string name, string pod, string container, string annotations = "")
    {
        Cluster.ApplyOn(0, $"Service/{name}", $$"""{"selector":{"app":"{{name}}"},"ports":[{"port":80}]}""");
        Cluster.ApplyOn(0, $"Deployment/{name}", $$"""
            {"template":{"metadata":{"labels":{"app":"{{name}}"},"annotations":{ {{annotations}} } },
              "spec":{ {{pod}} "runtimeClassName":"process","containers":[{ {{container}} "name":"main","image":"i"}]} } }
            """, Field(Fields.Annotations, sleeps ? $$"""{"{{IdleTimeout.Annotation}}":"5s"}""" : "{}"));
    }

    public void AddNeighbour(string name, string cpu, string pod = "") => Cluster.ApplyOn(
        0, $"Deployment/{name}", Workloads.Spec("\"replicas\":1", $$""" "resources":{"requests":{"cpu":"{{cpu}}"} } """, pod));

    /// <summary>Whether a caller that does not try again is served.</summary>
    public bool Serves(string name, int through = 1)
    {
        var call = traffic.Connect(Cluster.World.Nodes[through], Workloads.NameOf($"Service/{name}"), TimeSpan.Zero);
        Cluster.Until(() => call.Pod is not null || sleeps && call.Failure is not null || Cluster.Elapsed > call.ArrivedAt + 30.Seconds());
        return call.Pod is not null;
    }

    public SleepingShop UntilAsleep()
    {
        Cluster.Until(() => !Cluster.Launches().Any()).For(1.Seconds());
        return this;
    }

    public string? NodeOf(string name) =>
        Cluster.Launches().SingleOrDefault(pod => pod.Name.StartsWith($"{name}-", StringComparison.Ordinal))?.NodeName;

    public void Cordon(int node, bool isOn) =>
        Cluster.ApplyOn(0, NodeName(node), isOn ? """{"unschedulable":true}""" : """{"unschedulable":false}""").For(2.Seconds());

    public void EvictSleepers(int node) => Cluster.Send<SleepersEvicted>(1, new EvictSleepers(NodeName(node).Name));

    public void Delete(ObjectName name)
    {
        if (Cluster.ObjectsOn(0).Find(name) is not null) Cluster.Send<Deleted>(0, new DeleteObject(name, null));
    }

    void SetNodes(string spec, params ObjectField[] more)
    {
        for (var node = 0; node < 3; node++) Cluster.ApplyOn(0, NodeName(node), spec, more);
    }

    void SetMemory(bool isLow)
    {
        foreach (var node in Cluster.World.Nodes)
            node.Report(new LoadMeasured(Load.Of(node.Config.Card.Allocatable), default, []) { IsMemoryLow = isLow });
    }

    void SetFreeDisk(long bytes)
    {
        var use = new RuntimeUse(new DiskRoom(new Bytes(bytes), new Bytes(1L << 40)), []);
        foreach (var node in Cluster.World.Nodes) node.Report(new MachineUsed("process", use, new ProcessRoom(30_000, 32_768)));
    }

    ObjectName NodeName(int node) => new(NodeKind.Kind, "", Cluster.World.Nodes[node].Config.Card.Name);

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
