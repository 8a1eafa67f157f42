namespace Gossip.AspNetCore;

/// <summary>How far a request has come through the app.</summary>
enum RequestStage : byte
{
    Arrived,

    /// <summary>Past the middleware before routing.</summary>
    Routed,

    /// <summary>Past all middleware.</summary>
    Endpoint,

    /// <summary>Past MVC's authorization and resource filters.</summary>
    Authorized,

    /// <summary>Past binding, validation and the other filters.</summary>
    Handler,
}
