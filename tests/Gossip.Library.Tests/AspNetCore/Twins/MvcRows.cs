using System.Reflection;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>Controllers and their filters.</summary>
static class MvcRows
{
    const string Json = "Content-Type: application/json";

    public static TwinRow[] All =>
    [
        new("controller", $"POST mvc/sum\n{Json}", "[1,2]"u8.ToArray(), " 201 ", "http://app.test/rooms/<key>/mvc/sum", "[3 on owner]"),
        new("controller with an invalid model", SendInvalidModelAsync, "400 Bad Request", "validation errors"),
        new("controller with a file", SendFileAsync, "[a.txt 100000]"),
        new("controller with Authorize", "GET mvc/private", "401 Unauthorized") { StartsNothing = true },
        new("MVC authorization filter accepts", "GET mvc/hook\nApi-Key: 1", "[GET on owner]", "endpoint filter\n"),
        new("MVC authorization filter rejects", "GET mvc/hook", "403 Forbidden", "endpoint filter\n") { StartsNothing = true },
        new("MVC resource filter rejects", "GET mvc/resource", "409 Conflict") { StartsNothing = true },
        new("MVC action filter rejects", "GET mvc/action", "409 Conflict") { StartsNothing = true },
        new("MVC antiforgery filter accepts", client => SecurityRows.PostFormAsync(client, "mvc/form"), "[hello]"),
        new("MVC antiforgery filter rejects", "POST mvc/form", "400 Bad Request") { StartsNothing = true },
    ];

    public static void AddServices(IServiceCollection services)
    {
        // The controller is private, so that the apps of other tests do not discover it.
        services.AddSingleton(new ApplicationPartManager { FeatureProviders = { new ControllerProvider() } });
        services.AddControllersWithViews();
    }

    static async Task SendInvalidModelAsync(TwinClient client)
    {
        // Only the response is of interest here, so the instance is woken first.
        await client.SendAsync("GET text");
        await client.SendAsync($"POST mvc/sum\n{Json}", new ByteArrayContent("{}"u8.ToArray()));
    }

    static Task SendFileAsync(TwinClient client) =>
        client.SendAsync("POST mvc/file", new MultipartFormDataContent { { new ByteArrayContent(BodyRows.Small), "file", "a.txt" } });

    [ApiController, Route("mvc")]
    sealed class RoomController : ControllerBase
    {
        [HttpPost("sum")]
        public CreatedResult Sum(int[] numbers) => Created(Url.ActionLink(), $"{numbers.Sum()} on {HttpContext.GetInstance().Node}");

        [HttpPost("file")]
        public OkObjectResult Upload(IFormFile file) => Ok($"{file.FileName} {file.Length}");

        [HttpGet("private"), Authorize(AuthenticationSchemes = "bearer")]
        public OkResult Private() => Ok();

        [HttpGet("hook"), Authorize, AllowAnonymous, ApiKey]
        public string Hook() => TwinHost.Text(HttpContext);

        [HttpGet("resource"), RejectResource]
        public OkResult Resource() => Ok();

        [HttpGet("action"), RejectAction]
        public OkResult Action() => Ok();

        [HttpPost("form"), ValidateAntiForgeryToken]
        public OkObjectResult Form([FromForm] string text) => Ok(text);
    }

    sealed class ControllerProvider : IApplicationFeatureProvider<ControllerFeature>
    {
        public void PopulateFeature(IEnumerable<ApplicationPart> parts, ControllerFeature feature) =>
            feature.Controllers.Add(typeof(RoomController).GetTypeInfo());
    }

    [AttributeUsage(AttributeTargets.Method)]
    sealed class ApiKeyAttribute : Attribute, IAsyncAuthorizationFilter
    {
        public Task OnAuthorizationAsync(AuthorizationFilterContext context)
        {
            if (!context.HttpContext.Request.Headers.ContainsKey("Api-Key")) context.Result = new StatusCodeResult(403);
            return Journal.AddAsync(context.HttpContext, "filter");
        }
    }

    [AttributeUsage(AttributeTargets.Method)]
    sealed class RejectResourceAttribute : Attribute, IResourceFilter
    {
        public void OnResourceExecuting(ResourceExecutingContext context) => context.Result = new ConflictResult();

        public void OnResourceExecuted(ResourceExecutedContext context) { }
    }

    sealed class RejectActionAttribute : ActionFilterAttribute
    {
        public override void OnActionExecuting(ActionExecutingContext context) => context.Result = new ConflictResult();
    }
}
