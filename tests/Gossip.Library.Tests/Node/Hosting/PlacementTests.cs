using System.Collections.Concurrent;
using System.Text;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Node.Sealing;
using Gossip.Node.Workloads;

namespace Gossip.Node.Tests.Hosting;

/// <summary>What a host app declares, and how much of it fits.</summary>
public sealed class PlacementTests
{
    static Task Idle(WorkloadContext context, CancellationToken stop) => Task.Delay(Timeout.Infinite, stop);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Instances_are_annotated_only_if_they_may_move(bool rebalance)
    {
        var options = new GossipOptions().AddInstances<int>("room", (_, _, _) => Task.CompletedTask, room => room.Rebalance = rebalance);
        var declaration = new Declaration(options.Workloads.Values.Single());
        var template = declaration.ToFields(default).Single(field => field.Path == Fields.Template);

        Assert.Equal(rebalance, template.Json.Span.IndexOf("\"gossip.dev/rebalance\":\"true\""u8) >= 0);
        Assert.Equal(rebalance, declaration.Text.Contains("rebalance", StringComparison.Ordinal));
        Assert.Empty(declaration.TemplateErrors());
    }

    [Fact]
    public void A_declaration_without_new_options_is_what_release_0_1_0_wrote()
    {
        var declaration = new Declaration(new GossipOptions().AddWorkload("mailer", 3, Idle).Workloads["mailer"]);
        var template = declaration.ToFields(new DeclarationStamp(0, 1)).Single(field => field.Path == Fields.Template);

        Assert.Equal("""{"copies":3,"restart":"Always","stopWithin":30,"spread":true,"labels":{}}""", declaration.Text);
        Assert.Equal("""
            {"metadata":{"labels":{"app":"mailer"},"annotations":{"gossip.dev/handover":"stop-first","gossip.dev/spread":"first"}},
            "spec":{"runtimeClassName":"in-process","restartPolicy":"Always","terminationGracePeriodSeconds":30,
            "containers":[{"name":"mailer","image":"mailer"}],"topologySpreadConstraints":[{"maxSkew":1,
            "topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway","labelSelector":{"matchLabels":{"app":"mailer"}}}]}}
            """.ReplaceLineEndings(""), Encoding.UTF8.GetString(template.Json.Span));
    }

    [Fact]
    public void Bad_values_are_named_at_the_start()
    {
        var options = new GossipOptions { Keyring = Keyring.Generate() }
            .AddWorkload("a", 1, Idle, workload => workload.Requests(cpu: "half", memory: "256m"))
            .AddWorkload("b", 1, Idle, workload => workload.OnHostsWith("disk=ssd").PreferHostsWith("disk", "very fast"))
            .AddWorkload("c", 1, Idle, workload => workload.NextTo("d"))
            .AddWorkload("d", 1, Idle, workload => workload.NextTo("c"))
            .AddWorkload("e", 1, Idle, workload => workload.NextTo("a").ApartFrom("a").ApartFrom("Mailer"))
            .AddOnEveryHost("f", Idle, workload => workload.RestartPolicy = RestartPolicy.Once)
            .AddWorkload("g", 1, Idle, workload => workload.NextTo("a").NextTo("b"));

        string[] expected =
        [
            "a: Requests: cpu: \"half\" is not a quantity", "a: Requests: memory: \"256m\" means thousandths of a byte; write 256Mi",
            "b: OnHostsWith: 'disk=ssd' is not a label name", "b: PreferHostsWith: 'very fast' is not a label value",
            "c: NextTo: it waits for d", "d: NextTo: it waits for c", "e: NextTo and ApartFrom take a workload's name",
            "e: it must run both next to and apart from a", "f: RestartPolicy: Once is not supported on every host",
            "g: NextTo: takes one workload, not a and b",
        ];
        Assert.Equal(expected, new GossipOptionsCheck().Validate(null, options).Failures!,
            (start, error) => error.StartsWith($"Workloads: {start}", StringComparison.Ordinal));
    }

    [SystemTest]
    [Fact]
    public async Task Forty_workloads_run_and_only_on_hosts_that_register_them()
    {
        await using var cluster = new NodeCluster();
        var ran = new ConcurrentDictionary<string, string>();
        foreach (var host in (string[])["a", "b"])
            await cluster.StartAsync(host, options =>
            {
                for (var i = 0; i < 40; i++)
                    options.AddWorkload($"{host}-send-reminder-mails-{i}", 1, (context, stop) =>
                    {
                        ran[context.Workload] = context.Node;
                        return Idle(context, stop);
                    });
            });

        await NodeCluster.UntilAsync(cluster["a"], view => view.Pods.Count(pod => pod.Ready) == 80);

        Assert.All(ran, run => Assert.StartsWith(run.Value, run.Key, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Too_many_workloads_stop_the_start_with_the_limit()
    {
        await using var cluster = new NodeCluster();

        var error = await Assert.ThrowsAsync<GossipStartException>(() => cluster.StartAsync("a", options =>
        {
            for (var i = 0; i < 100; i++) options.AddWorkload($"w{i}", 1, Idle);
        }));

        Assert.Contains($"100 workloads exceed the {NodeCard.EncodedMax} bytes", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Names_are_hashed_only_when_they_do_not_fit()
    {
        NodeCard CardOf(int workloads) => new("a", default, Labels.Empty, [], Resources.Zero,
            ["in-process", .. Enumerable.Range(10, workloads).Select(number => $"in-process/send-mails-{number}")], "");
        var (few, many) = (CardOf(5), HostedWorkloads.Fit(CardOf(15))!);

        Assert.Same(few, HostedWorkloads.Fit(few));
        Assert.Equal(Enumerable.Range(10, 15), Enumerable.Range(0, 1000).Where(n => HostedWorkloads.Has(many.Runtimes, $"send-mails-{n}")));
        Assert.InRange(Enumerable.Range(10, 15).Count(n => HostedWorkloads.HasByName(many.Runtimes, $"send-mails-{n}")), 10, 14);
    }

    [Fact]
    public async Task A_declared_program_adds_its_runtime_once()
    {
        await using var cluster = new NodeCluster();
        var created = 0;
        var node = await cluster.StartAsync("a", options =>
        {
            foreach (var name in (string[])["x", "y"])
                options.AddOnRuntime(name, 0, "app:1", new ContainerOptions(), "scripted", _ =>
                {
                    var runtime = new Runtimes.ScriptedRuntime();
                    runtime.MayAdopt.SetResult();
                    created++;
                    return runtime;
                });
        });

        Assert.Contains("scripted", (await node.LookAsync()).Nodes.Single().Member.Card.Runtimes);
        Assert.Equal(1, created);
    }
}
