using System.Globalization;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Chaos;

/// <summary>
/// A user who creates and deletes small objects through whichever node answers, and writes down what was acknowledged. What was not
/// answered may be there or not.
/// </summary>
sealed class ChaosWriter(ChaosMachine[] machines, int seed)
{
    const string Objects = "api/v1/namespaces/default/configmaps";
    static readonly TimeSpan Every = TimeSpan.FromMilliseconds(200);

    readonly Random random = new(seed);
    readonly Dictionary<string, bool> acknowledged = new(StringComparer.Ordinal); // by name: whether it is there

    public int Acknowledged { get; private set; }

    /// <summary>Asked, and not answered or refused.</summary>
    public int Unanswered { get; private set; }

    public async Task WriteAsync(CancellationToken end)
    {
        for (var number = 1; !end.IsCancellationRequested; number++)
        {
            await Task.Delay(Every, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var machine = machines[random.Next(machines.Length)];
            if (!machine.IsUp) continue;
            try
            {
                var old = acknowledged.Where(write => write.Value).Select(write => write.Key).ElementAtOrDefault(random.Next(40));
                if (old is null) await CreateAsync(machine, string.Create(CultureInfo.InvariantCulture, $"note-{number}"));
                else await DeleteAsync(machine, old);
                Acknowledged++;
            }
            catch (Exception failed) when (ChaosMachine.IsUnanswered(failed))
            {
                Unanswered++;
            }
        }
    }

    /// <summary>What a node shows otherwise than it was acknowledged.</summary>
    public async Task<List<string>> LostAsync(ChaosMachine machine, CancellationToken cancel)
    {
        var items = (await machine.Client.GetAsync(Objects, cancel))["items"]!.AsArray();
        var shown = items.Select(item => (string)item!["metadata"]!["name"]!).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. from write in acknowledged
               where shown.Contains(write.Key) != write.Value
               select $"{write.Key} {(write.Value ? "was created and is gone" : "was deleted and is there")} on {machine.Name}",
        ];
    }

    async Task CreateAsync(ChaosMachine machine, string name)
    {
        var body = new JsonObject
        {
            ["apiVersion"] = "v1", ["kind"] = "ConfigMap", ["metadata"] = new JsonObject { ["name"] = name },
            ["data"] = new JsonObject { ["by"] = machine.Name },
        };
        await machine.Client.PostAsync(Objects, body, CancellationToken.None);
        acknowledged[name] = true;
    }

    async Task DeleteAsync(ChaosMachine machine, string name)
    {
        acknowledged.Remove(name); // it may go although nobody answers
        await machine.Client.DeleteAsync($"{Objects}/{name}", CancellationToken.None);
        acknowledged[name] = false;
    }
}
