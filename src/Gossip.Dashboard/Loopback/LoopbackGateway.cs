using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Microsoft.AspNetCore.Http;

namespace Gossip.Dashboard.Loopback;

/// <summary>The gateway of <c>gossip ui</c>. A browser that has logged in acts with the rights of the user who started it.</summary>
/// <param name="findNode">Called for each request, so that credentials can be renewed and a demo can move to another node.</param>
/// <param name="powerNode">In a demo: kills (false) or starts (true) a node by its name. Returns why it cannot, or null.</param>
sealed class LoopbackGateway(Sessions sessions, Func<NodeLink> findNode, Func<string, bool, Task<string?>>? powerNode = null) : Gateway
{
    const string HowToLogIn = "Open the link that 'gossip' printed in your terminal. It works once: press Enter there for a new one.";

    protected override ApiAnswer? RefuseVisitor(HttpContext context) =>
        BrowserGuard.HasLoopbackHost(context.Request) ? null : Statuses.Forbidden("Open the dashboard at 127.0.0.1 or localhost.");

    protected override async Task<ApiAnswer?> AnswerAsync(HttpContext context, string path, string sessionToken)
    {
        var isPost = HttpMethods.IsPost(context.Request.Method);
        if (path == "login" && isPost)
            return await LogInAsync(context.Request, sessions.Redeem, $"This link was used or has expired. {HowToLogIn}");
        if (!sessions.IsValid(sessionToken)) return Statuses.Unauthorized($"You are not logged in. {HowToLogIn}");
        if (path == "session") return Session(isDemo: powerNode is not null);
        if (powerNode is not null && isPost && path.Split('/') is ["demo", "nodes", var name, var action and ("kill" or "start")])
            return await powerNode(name, action == "start") is { } problem
                ? Statuses.BadRequest(problem)
                : new ApiAnswer(200, new JsonObject());
        return await new NodeForwarder(findNode(), NodePathOf(path), NodeHeadersOf(context.Request)).SendAsync(context);
    }
}
