using System.Globalization;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Chaos;

/// <summary>
/// Keeps starting pods that run to their end, beside a StatefulSet and a CronJob that forbids overlap. Each pod takes a file lock and
/// logs its start, so the kernel tells what ran twice, whatever the nodes believe.
/// </summary>
sealed class ChaosPods(ChaosMachine[] machines, string folder, int seed)
{
    const string AtLeastOnce = "retried", MustNotRepeat = "once", MustNotOverlap = "alone";
    const string Batch = "apis/batch/v1/namespaces/default";

    const string Script = """
        exec 9>>"$FOLDER/$1.lock"; flock -n 9 && seen=free || seen=overlap
        echo "$0 $1 $seen" >>"$FOLDER/runs"; exec sleep "$2"
        """;

    static readonly TimeSpan Every = TimeSpan.FromSeconds(2);

    readonly Random random = new(seed);

    /// <summary>A response that came too late was one all the same, so the objects may be there.</summary>
    public async Task<bool> DeclareAsync(CancellationToken cancel)
    {
        const string Sets = "apis/apps/v1/namespaces/default/statefulsets", Crons = $"{Batch}/cronjobs";
        var client = machines[0].Client;
        var set = new JsonObject
        {
            ["replicas"] = 2,
            ["podManagementPolicy"] = "Parallel",
            ["selector"] = new JsonObject { ["matchLabels"] = Labels() },
            ["template"] = Template(MustNotOverlap, "$(POD)", "infinity", "Always"),
        };
        var cron = new JsonObject
        {
            ["schedule"] = "@every 4s",
            ["concurrencyPolicy"] = "Forbid",
            ["jobTemplate"] = new JsonObject { ["spec"] = JobSpec(MustNotOverlap, "report", retries: 6) },
        };
        if (await client.FindAsync($"{Sets}/db", cancel) is null)
            await client.PostAsync(Sets, Object("apps/v1", "StatefulSet", "db", set), cancel);
        if (await client.FindAsync($"{Crons}/report", cancel) is null)
            await client.PostAsync(Crons, Object("batch/v1", "CronJob", "report", cron), cancel);
        return true;
    }

    public async Task StartAsync(CancellationToken end)
    {
        for (var number = 1; !end.IsCancellationRequested; number++)
        {
            await Task.Delay(Every, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var machine = machines[random.Next(machines.Length)];
            var name = string.Create(CultureInfo.InvariantCulture, $"task-{number}");
            var (path, body) = (number % 3) switch
            {
                0 => ($"{Batch}/jobs", Object("batch/v1", "Job", name, JobSpec(AtLeastOnce, name, retries: 6))),
                1 => ($"{Batch}/jobs", Object("batch/v1", "Job", name, JobSpec(MustNotRepeat, name, retries: 0))),
                _ => ("api/v1/namespaces/default/pods", Object("v1", "Pod", name, PodSpec(MustNotRepeat, name, "3", "Never"))),
            };
            try
            {
                if (machine.IsUp) await machine.Client.PostAsync(path, body, CancellationToken.None);
            }
            catch (Exception failed) when (ChaosMachine.IsUnanswered(failed))
            {
                // It need not run then, but it must not run twice either.
            }
        }
    }

    /// <summary>The pods of the two classes that run to their end.</summary>
    public ChaosWork[] Count()
    {
        var log = Path.Combine(folder, "runs");
        var starts = (File.Exists(log) ? File.ReadAllLines(log) : []).Select(line => line.Split(' ')).ToLookup(words => words[0]);
        string[] Repeats(string kind) =>
            [.. starts[kind].CountBy(words => words[1]).Where(task => task.Value > 1).Select(task => $"{task.Key} ran {task.Value} times")];
        string[] broken =
        [
            .. Repeats(MustNotRepeat),
            .. starts[MustNotOverlap].Where(words => words[2] == "overlap").Select(words => $"{words[1]} started beside another run"),
        ];
        return
        [
            new(ChaosWork.AtLeastOnce, starts[AtLeastOnce].Count(), Repeats(AtLeastOnce).Length, []),
            new(ChaosWork.NeverTwice, starts[MustNotRepeat].Count() + starts[MustNotOverlap].Count(), broken.Length, broken),
        ];
    }

    static JsonObject Labels() => new() { ["app"] = "task" };

    static JsonObject Object(string apiVersion, string kind, string name, JsonObject spec) =>
        new() { ["apiVersion"] = apiVersion, ["kind"] = kind, ["metadata"] = new JsonObject { ["name"] = name }, ["spec"] = spec };

    JsonObject JobSpec(string kind, string key, int retries) =>
        new() { ["backoffLimit"] = retries, ["ttlSecondsAfterFinished"] = 30, ["template"] = Template(kind, key, "3", "Never") };

    JsonObject Template(string kind, string key, string seconds, string restartPolicy) =>
        new() { ["metadata"] = new JsonObject { ["labels"] = Labels() }, ["spec"] = PodSpec(kind, key, seconds, restartPolicy) };

    JsonObject PodSpec(string kind, string key, string seconds, string restartPolicy)
    {
        var ownName = new JsonObject { ["fieldRef"] = new JsonObject { ["fieldPath"] = "metadata.name" } };
        var container = new JsonObject
        {
            ["name"] = "task",
            ["command"] = new JsonArray("sh", "-c", Script, kind, key, seconds),
            ["env"] = new JsonArray(
                new JsonObject { ["name"] = "FOLDER", ["value"] = folder }, new JsonObject { ["name"] = "POD", ["valueFrom"] = ownName }),
        };
        return new JsonObject
        {
            ["runtimeClassName"] = "process",
            ["restartPolicy"] = restartPolicy,
            ["terminationGracePeriodSeconds"] = 1,
            ["containers"] = new JsonArray(container),
        };
    }
}
