using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Services;

/// <summary>Prints the logs of all replicas of a service as one, each line after the name of its pod.</summary>
sealed class ServiceLog(NodeClient node, Workload service, LogRequest request, Stream output)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    readonly WorkloadReader reader = new(node);
    readonly Lock writing = new();
    int labelWidth;

    public bool HasPrefix { get; init; } = true;

    public bool HasTimestamps { get; init; }

    /// <summary>A container as its pod was last listed.</summary>
    /// <param name="Status">Null before the pod has a node.</param>
    sealed record Container(Replica Pod, string Name, JsonObject? Status)
    {
        public string Key => $"{Pod.Pod.Below("metadata", "uid")}/{Name}";

        public bool IsRunning => Status.Below("state", "running") is not null;

        public int Restarts => Replica.Number(Status.Below("restartCount"), 0);

        public bool HasStarted => IsRunning || Restarts > 0
            || (Status.Below("state", "terminated") ?? Status.Below("lastState", "terminated")) is not null;
    }

    /// <summary>The reading of a container's log while it is followed.</summary>
    /// <param name="Reading">True if it got to the end.</param>
    /// <param name="Started">The container as it was when the reading began.</param>
    sealed record Follower(ContainerLog Log, Task<bool> Reading, Container Started, CancellationTokenSource Stop, string Server);

    /// <returns>The exit code.</returns>
    public Task<int> PrintAsync(CancellationToken cancel) => request.Follow && !request.Previous ? FollowAsync(cancel) : MergeAsync(cancel);

    /// <summary>In the order of their timestamps. Only one line of each log is in memory.</summary>
    async Task<int> MergeAsync(CancellationToken cancel)
    {
        var all = await ContainersAsync(cancel);
        var asked = all.FindAll(container => container.HasStarted || container.Pod.HasEnded || request.Previous);
        var isComplete = true;
        var absent = 0;
        var next = new PriorityQueue<(ContainerLog Log, IAsyncEnumerator<TimedLine> Lines), DateTimeOffset>();
        foreach (var container in asked)
        {
            // Only the nodes know whether a replica had an earlier pod.
            var log = LogOf(container);
            var mayBeAbsent = request.Previous && container.Restarts == 0;
            await AdvanceAsync(log, log.ReadAsync(request, cancel).GetAsyncEnumerator(cancel), mayBeAbsent);
        }
        if (absent == asked.Count) throw service.NoPod($"no container of {service} has {(request.Previous ? "restarted" : "started")}");
        while (next.TryDequeue(out var first, out _))
        {
            Print(first.Lines.Current);
            await AdvanceAsync(first.Log, first.Lines);
        }
        return isComplete ? 0 : 1;

        async Task AdvanceAsync(ContainerLog log, IAsyncEnumerator<TimedLine> lines, bool mayBeAbsent = false)
        {
            try
            {
                if (await lines.MoveNextAsync()) next.Enqueue((log, lines), lines.Current.Time);
            }
            catch (CliFailure error) when (mayBeAbsent && error.Status == System.Net.HttpStatusCode.BadRequest)
            {
                absent++;
            }
            catch (Exception error) when (error is CliFailure or IOException or HttpRequestException)
            {
                Output.Note($"{log.Label}: {(error is CliFailure ? error.Message : "the log was cut: the pod or its node was lost")}");
                isComplete = false;
            }
        }
    }

    /// <summary>Also follows restarts and new replicas. Ends when the service is deleted, or has ended for good.</summary>
    async Task<int> FollowAsync(CancellationToken cancel)
    {
        if (service.IsAsleep) Output.Note($"{service} is asleep. Its log begins when a connection wakes it");
        Dictionary<string, Follower> followers = [];
        for (var isFirst = true; ; isFirst = false)
        {
            var containers = await ContainersAsync(cancel);
            foreach (var container in containers.Where(container => container.HasStarted))
            {
                var known = followers.GetValueOrDefault(container.Key);
                // A stream from a node that has died would stay silent for ever.
                if (known is not null && known.Server != node.Server) await known.Stop.CancelAsync();
                if (known is not null && (!known.Reading.IsCompleted || await IsReadAsync(known, container))) continue;
                var log = known?.Log ?? LogOf(container);
                var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                known?.Stop.Dispose();
                var lines = isFirst ? request : request with { Tail = null };
                var reading = CopyAsync(log, known is null ? lines : request, isQuiet: known is not null, stop.Token);
                followers[container.Key] = new Follower(log, reading, container, stop, node.Server);
            }
            foreach (var (key, follower) in followers.Where(each => each.Value.Reading.IsCompleted).ToList())
            {
                await follower.Reading; // throws if nobody reads our output
                if (!containers.Exists(container => container.Key == key) && followers.Remove(key)) follower.Stop.Dispose();
            }
            if (containers.TrueForAll(container => container.Pod.HasEnded) && await IsOverAsync(containers.Count > 0, cancel))
            {
                await Task.WhenAll(followers.Values.Select(follower => follower.Reading));
                if (followers.Values.All(follower => !follower.Started.IsRunning) || containers.Count == 0) return 0;
            }
            await Task.Delay(PollInterval, cancel);
        }
    }

    static async Task<bool> IsReadAsync(Follower follower, Container now) =>
        await follower.Reading && !follower.Started.IsRunning && !now.IsRunning && now.Restarts == follower.Started.Restarts;

    async Task<bool> IsOverAsync(bool hasPods, CancellationToken cancel) =>
        await reader.NamedAsync(service.Kind, service.Namespace, service.Name, cancel) is not [var now]
        || (now.Kind == "Job" ? now.IsFinished : hasPods && now.Kind != "CronJob" && now.Sleep is null);

    async Task<bool> CopyAsync(ContainerLog log, LogRequest lines, bool isQuiet, CancellationToken cancel)
    {
        try
        {
            await foreach (var line in log.ReadAsync(lines, cancel)) Print(line);
            return true;
        }
        catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException
            or CliFailure { Status: not (System.Net.HttpStatusCode.Forbidden or System.Net.HttpStatusCode.Unauthorized) })
        {
            if (error is CliFailure && !isQuiet) Output.Note($"{log.Label}: {error.Message}");
            return false;
        }
    }

    async Task<List<Container>> ContainersAsync(CancellationToken cancel)
    {
        Replica[] pods = [.. (await reader.PodsOfAsync(service, cancel)).Select(pod => new Replica(pod))];
        List<Container> found =
        [
            .. from pod in pods
               from container in request.Container is null ? pod.Containers : pod.Containers.Concat(Objects(pod, "spec", "initContainers"))
               let name = container["name"].AsText()
               where name == (request.Container ?? name)
               let statuses = pod.Statuses.Concat(Objects(pod, "status", "initContainerStatuses"))
               select new Container(pod, name, statuses.FirstOrDefault(status => status["name"].AsText() == name)),
        ];
        if (pods.Length > 0 && found.Count == 0) throw new CliFailure($"{service} has no container named '{request.Container}'");
        labelWidth = found.Select(container => LabelOf(container).Length).Append(labelWidth).Max();
        return found;

        static IEnumerable<JsonObject> Objects(Replica pod, params string[] path) => Replica.Objects(pod.Pod.Below(path));
    }

    ContainerLog LogOf(Container container) => new(node, service.Namespace, container.Pod.Name, container.Name, LabelOf(container));

    string LabelOf(Container container) =>
        request.Container is null && container.Pod.Containers.Count() > 1 ? $"{container.Pod.Name}/{container.Name}" : container.Pod.Name;

    void Print(TimedLine line)
    {
        var prefix = HasPrefix ? Encoding.UTF8.GetBytes($"{ShownText.Of(line.Source.Label).PadRight(labelWidth)} | ") : [];
        byte[] bytes = [.. prefix, .. line.Bytes.AsSpan(HasTimestamps ? 0 : line.TextStart), (byte)'\n'];
        lock (writing) output.Write(bytes);
    }
}
