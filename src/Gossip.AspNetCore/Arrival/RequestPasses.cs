using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore;

/// <summary>How far a request has come through the app, on this host and on those before it.</summary>
/// <param name="hop">Null unless another host forwarded the request over the node connection.</param>
sealed class RequestPasses(HttpContext http, OriginalRequest original, Hop? hop)
{
    /// <summary>Whether this pass has yet to repeat a path rewrite that the sending host made before it forwarded the request.</summary>
    bool isBehindSender = hop?.Stage == RequestStage.Routed;

    /// <summary>The furthest stage that the request reached on a host that handed it back.</summary>
    RequestStage handedBackAt;

    bool hasAsked, hidesOwnPass;

    /// <summary>On this host.</summary>
    public RequestStage Stage { get; private set; }

    /// <summary>The furthest stage that the request has reached on any host whose pass counts as a first pass.</summary>
    public RequestStage FurthestStage =>
        Max(Max(hidesOwnPass ? RequestStage.Arrived : Stage, handedBackAt), hop?.Stage ?? RequestStage.Arrived);

    /// <summary>This host has made checks that the next one may lack, so their headers and limits hold too.</summary>
    public bool HasOwnChecks { get; private set; }

    /// <inheritdoc cref="ResponseHead.KeepsFirstPass"/>
    public bool KeepsFirstPass { get; set; }

    /// <inheritdoc cref="Hop.RewrittenTo"/>
    public string? RewrittenTo { get; private set; }

    /// <summary>Set while <see cref="LaterFilters"/> run. On the next host, they cannot tell that they have run before.</summary>
    public bool LeavesEffectsToNextHost { get; set; }

    /// <summary>Routing has selected an endpoint.</summary>
    public void OnRouted()
    {
        Reach(RequestStage.Routed);
        if (isBehindSender) isBehindSender = RewrittenTarget() != hop!.RewrittenTo;
    }

    public void Reach(RequestStage stage) => Stage = Max(Stage, stage);

    /// <inheritdoc cref="InstanceEndpoints.IsSecondPass"/>
    public bool IsSecondPass()
    {
        if (LeavesEffectsToNextHost) return true;
        hasAsked = true;
        var reachedBefore = hop?.Stage ?? RequestStage.Arrived;
        // This host may not route the endpoint.
        if (http.GetEndpoint() is not null) OnRouted();
        var hasRunBefore = Stage < reachedBefore || (Stage == RequestStage.Routed && isBehindSender);
        KeepsFirstPass |= hasRunBefore;
        return hasRunBefore;
    }

    /// <summary>The next host may have other middleware. It must not skip an effect that nothing has had here.</summary>
    public void OnOwnChecks(bool isOtherApp)
    {
        HasOwnChecks = true;
        KeepsFirstPass = true;
        hidesOwnPass = isOtherApp || !hasAsked;
    }

    /// <summary>This host's pass ends, because the request goes to another.</summary>
    public void End() => RewrittenTo = isBehindSender ? hop!.RewrittenTo : RewrittenTarget();

    public void OnHandedBack(RequestStage reached) => handedBackAt = Max(handedBackAt, reached);

    static RequestStage Max(RequestStage one, RequestStage other) => one > other ? one : other;

    string? RewrittenTarget()
    {
        var path = http.Request.Path.Value;
        var query = http.Request.QueryString.Value;
        return path == original.Path && query == original.Query ? null : path + query;
    }
}
