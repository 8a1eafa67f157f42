using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet;
using Docker.DotNet.Models;
using Message = Docker.DotNet.Models.Message;

namespace Gossip.Runtimes.Docker;

/// <summary>The engine refused, or could not be reached. The message is the engine's own words.</summary>
/// <param name="status">Null when it did not answer at all.</param>
sealed class EngineFault(HttpStatusCode? status, string message) : Exception(message)
{
    public HttpStatusCode? Status => status;
    public bool IsSilence => status is null;
    public bool IsNotFound => status == HttpStatusCode.NotFound;
    public bool IsUnsupported => status == HttpStatusCode.NotImplemented;
    public bool IsConflict => status == HttpStatusCode.Conflict;

    /// <summary>Docker's response to an API version that is too old or too new.</summary>
    public bool IsWrongVersion => status == HttpStatusCode.BadRequest && Message.StartsWith("client version", StringComparison.Ordinal);

    /// <summary>Of a signal. Docker answers 409; Podman may answer 500 and say it in words.</summary>
    public bool IsNotRunning => IsConflict || Message.Contains("can only kill running containers", StringComparison.Ordinal);
}

/// <summary>The calls we make to a container engine, with all their faults turned into <see cref="EngineFault"/>.</summary>
/// <remarks>Thread-safe. When the engine is found to be gone, <see cref="Abandon"/> ends every call that still waits for it.</remarks>
sealed class Engine : IDisposable
{
    const int InspectionsMost = 4;
    static readonly TimeSpan BetweenInspections = TimeSpan.FromMilliseconds(100);
    static readonly TimeSpan InspectTimeout = TimeSpan.FromSeconds(30);

    readonly Uri endpoint;
    readonly EngineTransport transport;
    readonly DockerClient unversioned;
    readonly ConcurrentDictionary<System.Version, DockerClient> clients = new(); // earlier ones may still have open streams
    volatile DockerClient client;
    volatile EngineVersion? version; // null until negotiated, and again whenever the engine may have been replaced
    volatile EngineVersion? assumed;
    CancellationTokenSource life = new();

    /// <param name="isPodman">
    /// Podman accepts every API version, and queries the package manager to report its own, which takes seconds. So it is asked only if it
    /// rejects a request.
    /// </param>
    public Engine(Uri endpoint, bool isPodman = false)
    {
        this.endpoint = endpoint;
        assumed = isPodman ? new EngineVersion(IsPodman: true, "", "", new System.Version(1, 41)) : null;
        client = unversioned = EngineTransport.Builder(endpoint).Build();
        transport = new(endpoint);
    }

    /// <summary>Use it inside <see cref="AskAsync"/>, which negotiates the API version first.</summary>
    public IDockerClient Client => client;

    public Task<EngineVersion> VersionAsync(CancellationToken cancel) => AskAsync(NegotiateAsync, cancel);

    public async Task<string> ArchitectureAsync(CancellationToken cancel) =>
        (await AskAsync(token => client.System.GetVersionAsync(token), cancel).ConfigureAwait(false)).Arch ?? "";

    public Task<EngineJson> InfoAsync(CancellationToken cancel) => ReadAsync("info", cancel);

    public Task<EngineJson> ReadAsync(string path, CancellationToken cancel) =>
        AskAsync(token => transport.ReadAsync($"v{client.Options.ApiVersion}/{path}", token), cancel);

    /// <summary>Completes when the engine closes the stream.</summary>
    /// <param name="since">Unix time in seconds.</param>
    public Task FollowEventsAsync(
        string since, Dictionary<string, IDictionary<string, bool>> filters, Action<Message> handle, CancellationToken cancel) =>
        AskAsync(async token =>
        {
            await client.System.MonitorEventsAsync(
                new ContainerEventsParameters { Since = since, Filters = filters }, new EventProgress(handle), token).ConfigureAwait(false);
            if (!token.IsCancellationRequested) version = null;
            return true;
        }, cancel);

    /// <param name="sizes">Also what each wrote beside its image, for which the engine walks its files.</param>
    public Task<IList<ContainerListResponse>> ListAsync(
        Dictionary<string, IDictionary<string, bool>> filter, CancellationToken cancel, bool sizes = false) =>
        AskAsync(token => client.Containers.ListContainersAsync(
            new ContainersListParameters { All = true, Filters = filter, Size = sizes }, token), cancel);

    /// <summary>The container's id; that of an earlier one when there is one of this name, since our names tell what is inside.</summary>
    /// <param name="warn">Takes each of the engine's warnings, such as a limit that it cannot enforce.</param>
    public async Task<string> CreateAsync(CreateContainerParameters parameters, Action<string> warn, CancellationToken cancel)
    {
        try
        {
            var created = await AskAsync(token => client.Containers.CreateContainerAsync(parameters, token), cancel).ConfigureAwait(false);
            foreach (var warning in created.Warnings ?? []) warn(warning);
            return created.ID;
        }
        catch (EngineFault taken) when (taken.IsConflict)
        {
            return (await InspectAsync(parameters.Name!, cancel).ConfigureAwait(false)).Id;
        }
    }

    /// <summary>The pause container goes last: Podman keeps it while others are joined to it. So does a singleton's watchdog.</summary>
    public async Task RemoveAllAsync(IEnumerable<ContainerListResponse> containers, CancellationToken cancel)
    {
        static bool GoesLast(ContainerListResponse container) =>
            ContainerLabels.Label(container, ContainerLabels.ContainerLabel).Length == 0 || ContainerLabels.IsWatchdog(container);
        foreach (var group in containers.GroupBy(GoesLast).OrderBy(group => group.Key))
            await Task.WhenAll(group.Select(container => RemoveAsync(container.ID, cancel))).ConfigureAwait(false);
    }

    public Task KillAllAsync(IEnumerable<ContainerListResponse> containers, CancellationToken cancel) =>
        Task.WhenAll(containers.Where(ContainerLabels.IsRunning).Select(container => SignalAsync(container.ID, "SIGKILL", cancel)));

    public Task StartAsync(string id, CancellationToken cancel) =>
        AskAsync(token => client.Containers.StartContainerAsync(id, new ContainerStartParameters(), token), cancel);

    /// <remarks>
    /// Podman answers 500 when the container's process ends during the call. A moment later it knows of the end. If inspecting keeps
    /// failing, the list of containers has most of the same facts.
    /// </remarks>
    public async Task<ContainerFacts> InspectAsync(string id, CancellationToken cancel)
    {
        for (var tried = 1; ; tried++)
            try
            {
                return ContainerFacts.Of(await WithTimeoutAsync(
                    limit => AskAsync(token => client.Containers.InspectContainerAsync(id, token), limit),
                    InspectTimeout, HttpStatusCode.GatewayTimeout, cancel).ConfigureAwait(false));
            }
            catch (EngineFault fault) when (fault.Status == HttpStatusCode.InternalServerError && tried < InspectionsMost)
            {
                await Task.Delay(BetweenInspections, cancel).ConfigureAwait(false);
            }
            catch (EngineFault fault) when (!fault.IsNotFound)
            {
                var filter = new Dictionary<string, IDictionary<string, bool>> { ["id"] = new Dictionary<string, bool> { [id] = true } };
                var listed = await ListAsync(filter, cancel).ConfigureAwait(false);
                if (listed.FirstOrDefault(one => one.ID == id) is { } entry && ContainerFacts.Of(entry) is { } facts) return facts;
                throw;
            }
    }

    /// <summary>False when it does not run.</summary>
    public async Task<bool> SignalAsync(string id, string signal, CancellationToken cancel)
    {
        try
        {
            await AskAsync(async token =>
            {
                await client.Containers.KillContainerAsync(id, new ContainerKillParameters { Signal = signal }, token)
                    .ConfigureAwait(false);
                return true;
            }, cancel).ConfigureAwait(false);
            return true;
        }
        catch (EngineFault ended) when (ended.IsNotRunning || ended.IsNotFound)
        {
            return false;
        }
    }

    /// <summary>Ends it if it runs. Quietly nothing when it is gone, or about to be.</summary>
    public async Task RemoveAsync(string id, CancellationToken cancel)
    {
        try
        {
            await AskAsync(async token =>
            {
                await client.Containers.RemoveContainerAsync(
                    id, new ContainerRemoveParameters { Force = true, RemoveVolumes = true }, token).ConfigureAwait(false);
                return true;
            }, cancel).ConfigureAwait(false);
        }
        catch (EngineFault gone) when (gone.IsNotFound || gone.IsConflict)
        {
        }
    }

    public async Task<ImageInspectResponse?> FindImageAsync(string image, CancellationToken cancel)
    {
        try
        {
            return await AskAsync(token => client.Images.InspectImageAsync(image, token), cancel).ConfigureAwait(false);
        }
        catch (EngineFault absent) when (absent.IsNotFound)
        {
            return null;
        }
    }

    /// <summary>Never forced, so the engine rejects it while a container uses the image. Parent images stay.</summary>
    public async Task RemoveImageAsync(string image, CancellationToken cancel)
    {
        try
        {
            var only = new ImageDeleteParameters { Force = false, NoPrune = true };
            await AskAsync(token => client.Images.DeleteImageAsync(image, only, token), cancel).ConfigureAwait(false);
        }
        catch (EngineFault gone) when (gone.IsNotFound)
        {
        }
    }

    public Task<IList<ImagesListResponse>> ImagesAsync(CancellationToken cancel) =>
        AskAsync(token => client.Images.ListImagesAsync(new ImagesListParameters(), token), cancel);

    /// <summary>Does what the engine is asked, and says in one way what went wrong.</summary>
    public async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, Volatile.Read(ref life).Token);
        for (var isRetry = false; ; isRetry = true)
            try
            {
                await NegotiateAsync(either.Token).ConfigureAwait(false);
                return await call(either.Token).ConfigureAwait(false);
            }
            catch (Exception fault) when (!cancel.IsCancellationRequested && Translate(fault) is { } translated)
            {
                if (translated.IsWrongVersion) assumed = null;
                if (translated.IsSilence || translated.IsWrongVersion) version = null;
                if (isRetry || !translated.IsWrongVersion) throw translated;
            }
    }

    /// <param name="status">Of the error after the timeout; null counts as an engine that is down.</param>
    public static async Task<T> WithTimeoutAsync<T>(
        Func<CancellationToken, Task<T>> request, TimeSpan timeout, HttpStatusCode? status, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        try
        {
            return await request(limit.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (limit.IsCancellationRequested && Translate(error) is not null)
        {
            cancel.ThrowIfCancellationRequested();
            throw new EngineFault(status, FormattableString.Invariant($"the engine did not respond within {timeout.TotalSeconds} s"));
        }
    }

    async Task<EngineVersion> NegotiateAsync(CancellationToken cancel)
    {
        if (version is { } known) return known;
        var agreed = assumed ?? EngineVersion.Negotiate(await unversioned.System.GetVersionAsync(cancel).ConfigureAwait(false));
        client = clients.GetOrAdd(agreed.Api, api => EngineTransport.Builder(endpoint).WithApiVersion(api).Build());
        return version = agreed;
    }

    /// <summary>Nobody answers: every call under way ends with that.</summary>
    public void Abandon()
    {
        using var old = Interlocked.Exchange(ref life, new CancellationTokenSource());
        old.Cancel();
    }

    public void Dispose()
    {
        life.Cancel();
        foreach (var one in clients.Values.Append(unversioned)) one.Dispose();
        transport.Dispose();
        life.Dispose();
    }

    /// <summary>Null for what is not the engine's fault.</summary>
    public static EngineFault? Translate(Exception fault) => fault switch
    {
        EngineFault known => known,
        DockerApiException refused => new EngineFault(refused.StatusCode, Words(refused)),
        HttpRequestException or IOException or SocketException or TimeoutException or OperationCanceledException or JsonException
            or ObjectDisposedException =>
            new EngineFault(null, fault is OperationCanceledException ? "the engine does not respond" : fault.GetBaseException().Message),
        _ => null,
    };

    static string Words(DockerApiException refused)
    {
        try
        {
            if (JsonNode.Parse(refused.ResponseBody ?? "")?["message"]?.GetValue<string>() is { } message) return message.Trim();
        }
        catch (Exception plain) when (plain is JsonException or InvalidOperationException)
        {
        }
        return string.IsNullOrWhiteSpace(refused.ResponseBody)
            ? $"the engine responded with {refused.StatusCode}" : refused.ResponseBody.Trim();
    }

    sealed class EventProgress(Action<Message> heard) : IProgress<Message>
    {
        public void Report(Message value) => heard(value);
    }
}
