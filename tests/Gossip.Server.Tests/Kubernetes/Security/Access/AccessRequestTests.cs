using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Tests.Security.Access;

/// <summary>What a request asks for, in the words of roles.</summary>
public sealed class AccessRequestTests
{
    [Theory]
    [InlineData("GET", "/api/v1/pods", "list  pods   ")]
    [InlineData("GET", "/api/v1/pods?watch=true", "watch  pods   ")]
    [InlineData("GET", "/api/v1/pods?watch=false", "list  pods   ")]
    [InlineData("GET", "/api/v1/namespaces/a/pods", "list  pods  a ")]
    [InlineData("GET", "/api/v1/namespaces/a/pods/", "list  pods  a ")]
    [InlineData("GET", "/api/v1/namespaces/a/pods/p", "get  pods  a p")]
    [InlineData("HEAD", "/api/v1/namespaces/a/pods/p", "get  pods  a p")]
    [InlineData("GET", "/api/v1/namespaces/a/pods/p/log", "get  pods log a p")]
    [InlineData("GET", "/api/v1/namespaces/a/pods/p/exec", "create  pods exec a p")]
    [InlineData("POST", "/api/v1/namespaces/a/pods/p/attach", "create  pods attach a p")]
    [InlineData("POST", "/api/v1/namespaces/a/pods", "create  pods  a ")]
    [InlineData("PUT", "/apis/apps/v1/namespaces/a/deployments/d/scale", "update apps deployments scale a d")]
    [InlineData("PATCH", "/apis/apps/v1/namespaces/a/deployments/d", "patch apps deployments  a d")]
    [InlineData("DELETE", "/api/v1/namespaces/a/secrets/s", "delete  secrets  a s")]
    [InlineData("DELETE", "/api/v1/namespaces/a/secrets", "deletecollection  secrets  a ")]
    [InlineData("TRACE", "/api/v1/namespaces/a/secrets", "other  secrets  a ")]
    [InlineData("GET", "/api/v1/namespaces/a", "get  namespaces  a a")]
    [InlineData("GET", "/api/v1/namespaces/a/status", "get  namespaces status a a")]
    [InlineData("GET", "/api/v1/namespaces", "list  namespaces   ")]
    [InlineData("GET", "/api/v1/namespaces/a/pods?fieldSelector=metadata.name%3Dp&watch=1", "watch  pods  a p")]
    [InlineData("GET", "/api/v1/namespaces/a/pods?fieldSelector=metadata.name%3Dp,spec.nodeName%3Dn", "list  pods  a ")]
    [InlineData("GET", "/api/v1/namespaces/a/pods?fieldSelector=metadata.name%21%3Dp", "list  pods  a ")]
    [InlineData("GET", "/apis/metrics.k8s.io/v1beta1/nodes", "list metrics.k8s.io nodes   ")]
    [InlineData("GET", "/gossip/v1/members", "list  nodes   ")]
    [InlineData("GET", "/gossip/v1/nodes/n/pods", "list  pods   ")]
    [InlineData("POST", "/gossip/v1/nodes/n/evict-sleepers", "create  pods eviction  ")]
    [InlineData("post", "/gossip/v1/nodes/n/evict-sleepers", "create  pods eviction  ")] // routing ignores the method's case
    [InlineData("GET", "/gossip/v1/sleepers/a/Deployment/d", "list  pods  a ")]
    [InlineData("post", "/gossip/v1/sleepers/a/Deployment/d/wake", "create  pods exec a ")]
    [InlineData("GET", "/gossip/v1/placements/a", "list  pods  a ")]
    [InlineData("GET", "/gossip/v1/moves/plan", "get gossip.dev moves   ")]
    [InlineData("GET", "/gossip/v1/why/a/p", "get  pods  a p")]
    [InlineData("GET", "/gossip/v1/pods/a/p/copy", "create  pods exec a p")]
    [InlineData("POST", "/gossip/v1/voters", "create gossip.dev voters   ")]
    [InlineData("GET", "/gossip/v1/backup", "get gossip.dev backups   ")]
    [InlineData("PUT", "/gossip/v1/backup", "update gossip.dev backups   ")]
    [InlineData("GET", "/gossip/v1/dashboard/groups/queues/mail", "list gossip.dev queues   ")]
    [InlineData("GET", "/", "get /")]
    [InlineData("GET", "/api", "get /api")]
    [InlineData("GET", "/api/v1", "get /api/v1")]
    [InlineData("GET", "/apis/apps/v1", "get /apis/apps/v1")]
    [InlineData("POST", "/openapi/v3", "post /openapi/v3")]
    [InlineData("GET", "/API/v1/secrets", "get /API/v1/secrets")]
    [InlineData("GET", "/gossip/v1/later", "get /gossip/v1/later")]
    public void A_request_is_a_verb_on_objects_or_on_a_path(string method, string url, string expected)
    {
        var request = new DefaultHttpContext().Request;
        var parts = url.Split('?');
        (request.Method, request.Path) = (method, parts[0]);
        if (parts.Length > 1) request.QueryString = new QueryString($"?{parts[1]}");
        var asked = AccessRequest.Of(request);
        var told = asked.Path.IsEmpty
            ? $"{asked.Verb} {asked.Group} {asked.Resource} {asked.Subresource} {asked.Namespace} {asked.Name}"
            : $"{asked.Verb} {asked.Path}";
        Assert.Equal(expected, told);
    }
}
