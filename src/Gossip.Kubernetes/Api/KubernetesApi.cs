using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Kubernetes.Aggregation;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Dashboard;
using Gossip.Kubernetes.Draining;
using Gossip.Kubernetes.Metrics;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Security.Limits;
using Gossip.Kubernetes.Security.Tokens;
using Gossip.Kubernetes.Watching;
using Gossip.Kubernetes.Webhooks;
using Gossip.Node;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// The HTTP API that kubectl talks to, on any node: reads come from that node's view, writes go through it.
/// Thread-safe. <see cref="HandleAsync"/> is a request delegate: <see cref="ApiServer"/> serves it.
/// </summary>
sealed class KubernetesApi
{
    readonly Door door;
    readonly Authorizer authorizer;
    readonly Func<Request, CancellationToken, Task<Reply>> ask;
    readonly AdmissionChain admission;
    readonly Aggregator aggregator;
    readonly DashboardEndpoints dashboard;

    /// <summary>Made for the first request: most nodes of a cluster never get one.</summary>
    readonly Lazy<Func<HttpContext, Task<ApiAnswer?>>> route;
    readonly RequestDelegate serve;
    readonly RequestMeter requests;

    /// <summary>An API over a node.</summary>
    /// <param name="ask">Puts a question to the node.</param>
    /// <param name="clock">For ages and waits; null for the system's.</param>
    /// <param name="pods">The node's way into pods; null, or null for now: there is none.</param>
    /// <param name="hosts">
    /// As <c>name:port</c>, or <c>name</c> for the port of its scheme: what clients call the server by, besides localhost and the
    /// address and port that they are connected to. A request whose Host is neither is refused with 403.
    /// </param>
    /// <param name="changes">Waits for a view later than a version; null: the node is asked again and again while somebody watches.</param>
    /// <param name="security">
    /// TLS and users; null for plain HTTP without users, which <see cref="ApiServer"/> serves on loopback only.
    /// </param>
    /// <param name="audit">Where to note who asked for what; null for nowhere.</param>
    /// <param name="podSecurity">How much pods may ask for in a namespace that does not say it.</param>
    /// <param name="keys">For the root certificate and token Secrets of an API without <paramref name="security"/>.</param>
    public KubernetesApi(
        Func<Request, CancellationToken, Task<Reply>> ask, TimeProvider? clock = null, Func<PodAccess?>? pods = null,
        IEnumerable<string>? hosts = null, Func<ulong, CancellationToken, Task<ClusterView>>? changes = null,
        ApiSecurity? security = null, AuditLog? audit = null, SecurityLevel podSecurity = default,
        ApiSecurity? keys = null)
    {
        clock ??= TimeProvider.System;
        HostString[] told = [.. (hosts ?? []).Select(host => new HostString(host))];
        Certificates = security is null ? null : new ServerCertificates(security, [.. told.Select(host => host.Host)], clock);
        this.ask = ask;
        var cluster = new ClusterAccess(AskAsync, clock, pods, changes)
        {
            PodSecurity = podSecurity,
            Credentials = (security ?? keys) is { } known ? () => known.Now : null,
        };
        cluster.Relay = Relay = new ReadRelay(cluster, RouteAsync);
        authorizer = cluster.Authorizer;
        admission = cluster.Admission;
        aggregator = new Aggregator(cluster);
        var identities = security is null ? null : new Identities(security, cluster);
        door = new Door(new RequestGuard(told), identities, authorizer, Connections, audit)
        {
            Tokens = identities?.Tokens ?? (keys is null ? null : new BearerTokens(keys, cluster)),
            Tunnel = identities is null ? null : new ApiTunnel(cluster),
        };
        Histories = cluster.Histories;
        Adapters = new MetricsClient(cluster, aggregator);
        dashboard = new DashboardEndpoints(cluster, authorizer, new NodeDrains(cluster, RouteAsync));
        route = new(() => Routes.Build(routes =>
        {
            new ServerEndpoints(cluster, aggregator).Map(routes);
            new ObjectEndpoints(cluster).Map(routes);
            new GossipEndpoints(cluster).Map(routes);
            new SleepEndpoints(cluster, authorizer).Map(routes);
            new BackupEndpoints(cluster, authorizer).Map(routes);
            dashboard.Map(routes);
            PodMetrics.Map(routes, cluster);
            new MetricsEndpoints(cluster, authorizer).Map(routes);
        }));
        serve = new WebSocketMiddleware(RouteAsync, Options.Create(ConsoleSocket.Options), NullLoggerFactory.Instance).Invoke;
        requests = new RequestMeter(pods);
    }

    /// <summary>They are asked first, in order, whether a request is theirs.</summary>
    public IReadOnlyList<IApiModule> Modules { get; init; } = [];

    /// <summary>Sees each request first, and returns null to let it pass.</summary>
    public Func<HttpRequest, ApiAnswer?>? Filter { get; init; }

    /// <summary>Serves the requests that other nodes pass on to this one.</summary>
    internal ReadRelay Relay { get; }

    internal Histories Histories { get; }

    /// <summary>For the autoscalers of its node, and of nodes without an API server.</summary>
    internal MetricsClient Adapters { get; }

    /// <summary>Those of the server, which it tells of each.</summary>
    internal Connections Connections { get; } = new(ApiServer.ConnectionsMax, ApiServer.Reserve);

    /// <summary>What the server shows; null for plain HTTP.</summary>
    internal ServerCertificates? Certificates { get; }

    /// <summary>Answers one request; never throws for what a client can send.</summary>
    public Task HandleAsync(HttpContext context) => requests.MeasureAsync(context, serve);

    async Task RouteAsync(HttpContext context)
    {
        ApiAnswer? answer;
        var module = FindModule(context);
        try
        {
            WatchPaths.Rewrite(context.Request);
            var action = DashboardAction.Rewrite(context.Request);
            if (module is null) QueryValues.KeepFirst(context);
            answer = Filter?.Invoke(context.Request) ?? await door.AnswerAsync(context);
            if (answer is null && action is not null) await dashboard.TranslateAsync(action, context);
            if (answer is null && module is not null)
            {
                var table = await authorizer.LookAsync(context.RequestAborted);
                await module.HandleAsync(context, new Permissions(context.Features.GetRequiredFeature<Caller>(), table));
            }
            else if (answer is null)
            {
                admission.Requester = Requester.Attach(context);
                answer = await aggregator.FindAsync(context.Request) is { } service
                    ? await aggregator.ForwardAsync(context, service, admission.Requester.Caller)
                    : await route.Value(context);
            }
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            return;
        }
        catch (BadHttpRequestException bad)
        {
            answer = bad.StatusCode == StatusCodes.Status413PayloadTooLarge
                ? Statuses.TooLarge(bad.Message)
                : Statuses.BadRequest(bad.Message);
        }
        catch (RequestRejected rejected)
        {
            answer = rejected.Answer;
        }
        catch (NotPermitted refused)
        {
            answer = Statuses.Forbidden(refused.Message);
        }
        catch (NodeAway away)
        {
            answer = Statuses.Unavailable(away.Message) with { RetryAfter = away.RetryAfter };
        }
        catch (OutOfMemoryException)
        {
            // What the request allocated is garbage by now, so there is room for an answer.
            answer = Statuses.Unavailable("this node is out of memory: try again, or give it more") with { RetryAfter = 1 };
        }
        catch (Exception bug)
        {
            answer = Statuses.InternalError($"a bug in Gossip: {bug.Message}");
        }
        if (answer is not null && admission.Requester?.Warnings is { IsEmpty: false } warnings)
            answer = answer with { Warnings = [.. answer.Warnings, .. warnings.Distinct()] };
        if (answer is { Note.Length: > 0 }) context.Features.Set(answer); // the audit log reads it
        if (answer is not null && !context.Response.HasStarted)
            await AnswerWriter.WriteAsync(context, module?.Translate(context, answer) ?? answer);
    }

    IApiModule? FindModule(HttpContext context)
    {
        for (var i = 0; i < Modules.Count; i++)
        {
            if (Modules[i].Match(context.Request) is not { } request) continue;
            context.Features.Set(request);
            return Modules[i];
        }
        return null;
    }

    /// <summary>
    /// Puts a question to the node. Of the writes, those of roles and bindings are checked here, whatever request made them.
    /// </summary>
    async Task<Reply> AskAsync(Request request, CancellationToken ct)
    {
        if (Escalation.Concerns(request) && admission.Requester?.Caller is { IsMaster: false } writer)
            Escalation.Check(request, writer, await authorizer.LookAsync(ct));
        if (BackupGuard.Concerns(request) && admission.Requester?.Caller is { IsMaster: false } user)
            BackupGuard.Check(user, await authorizer.LookAsync(ct));
        var reply = await ask(request, ct);
        if (request is not (Look or RefreshObject)) authorizer.Forget();
        return reply;
    }
}
