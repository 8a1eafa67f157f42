using System.ComponentModel.DataAnnotations;
using System.Net.Http.Json;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Instances;

/// <summary>Controllers, their attribute, and filters. The first host forwards every routed request.</summary>
[SystemTest]
public sealed class RouteFilterTests : IAsyncDisposable
{
    readonly Accounts app = new()
    {
        Declares = host => host.Index > 0,
        AddServices = AddServices,
    };

    public ValueTask DisposeAsync() => app.DisposeAsync();

    [Fact]
    public async Task The_attribute_routes_only_what_has_it()
    {
        await app.LaunchAsync(2, Map);
        Assert.Equal("200 user bob", await app.PostAsync(0, "/users/bob"));
        Assert.Equal("404", await app.PostAsync(0, "/users/a/account"));
        Assert.Equal("200 a=5", await app.PostAsync(0, "/accounts/a?token"));
        Assert.Equal("200 a=5", await app.PostAsync(0, "/users/a/account"));
        Assert.Equal("200 b=9 9", await app.PostAsync(0, "/accounts/a/open?token&new=b", JsonContent.Create(9)));
        Assert.Equal(["a", "b"], await app.KeysAsync());
    }

    [Fact]
    public async Task A_request_that_a_filter_or_validation_rejects_starts_nothing()
    {
        await app.LaunchAsync(2, Map);
        Assert.StartsWith("401", await app.PostAsync(0, "/accounts/a"));
        // A gateway creates no controller for validation alone.
        Assert.StartsWith("400", await app.PostAsync(1, "/accounts/a/open?token&new=b", JsonContent.Create(-1)));
        Assert.Equal("401", await app.PostAsync(0, "/guarded/a"));
        Assert.Equal("400", await app.PostAsync(0, "/bound/a?page=1", JsonContent.Create("text")));
        Assert.Equal("400", await app.PostAsync(0, "/bound/a?page=one", JsonContent.Create(2)));
        Assert.Empty(await app.KeysAsync());
        Assert.Equal("200 a=0", await app.PostAsync(0, "/guarded/a?token"));
        Assert.Equal("200 3", await app.PostAsync(0, "/bound/b?page=1", JsonContent.Create(2)));
        Assert.Equal(["a", "b"], await app.KeysAsync());
    }

    [Fact]
    public async Task A_filter_that_needs_the_instance_gets_it()
    {
        await app.LaunchAsync(2, Map);
        Assert.Equal("200 a=5", await app.PostAsync(0, "/accounts/a/early?token"));
        Assert.Equal("200 b=5", await app.PostAsync(0, "/accounts/b/early?token"));
        Assert.StartsWith("401", await app.PostAsync(0, "/accounts/c/early"));
        Assert.Equal("404", await app.PostAsync(0, "/users/d/early"));
        Assert.Equal(["a", "b"], await app.KeysAsync());
    }

    [Fact]
    public async Task A_filter_cannot_turn_an_unknown_key_into_a_success()
    {
        await app.LaunchAsync(2, Map);
        Assert.Equal("404", await app.PostAsync(0, "/wrapped/a"));
        await app.PostAsync(0, "/guarded/a?token");
        Assert.Equal("200 [done]", await app.PostAsync(0, "/wrapped/a"));
    }

    [Fact]
    public async Task A_filters_service_and_StartWith_can_both_be_scoped()
    {
        await app.LaunchAsync(2, Map);
        Assert.Equal("200 a=0", await app.PostAsync(0, "/users/a/scoped"));
    }

    [Fact]
    public async Task A_gateway_runs_its_own_filters()
    {
        await app.LaunchAsync(2, (web, host) =>
        {
            Map(web, host);
            web.MapPost("/counted/{id}", () => "done").AddEndpointFilter((call, next) =>
            {
                app.Log.Enqueue(host.Name);
                return next(call);
            }).RouteToInstance(Accounts.Name, "id", Accounts.Start);
        });
        Assert.StartsWith("401", await app.PostAsync(0, "/accounts/a"));
        Assert.Equal("200 b=5", await app.PostAsync(0, "/accounts/b?token"));
        Assert.Equal("200 done", await app.PostAsync(0, "/counted/c"));
        Assert.Equal(["b", "c"], await app.KeysAsync());
        Assert.Equal(["host-0", "host-1"], app.Log);
        Assert.StartsWith("403", await app.PostAsync(0, "/accounts/b/front?token"));
        Assert.Equal("200 b=5", await app.PostAsync(1, "/accounts/b/front?token"));
    }

    static void AddServices(IServiceCollection services)
    {
        services.AddMvcCore().AddDataAnnotations().ConfigureApplicationPartManager(parts =>
        {
            parts.ApplicationParts.Clear();
            parts.FeatureProviders.Add(new Controllers());
        });
        services.AddHttpContextAccessor().AddScoped(_ => new List<int>());
        services.AddScoped(scope => new ScopedFilter(scope.GetRequiredService<IHttpContextAccessor>().HttpContext!.GetInstance()));
    }

    static void Map(WebApplication web, TestHost host)
    {
        web.MapControllers();
        web.MapPost("/wrapped/{id}", () => "done")
            .AddEndpointFilter(async (call, next) => Results.Text($"[{await next(call)}]", statusCode: 200))
            .RouteToInstance(Accounts.Name, "id");
        web.MapGroup("/bound/{id}").AddEndpointFilter((call, next) => next(call)).RouteToInstance(Accounts.Name, "id", Accounts.Start)
            .MapPost("/", (int page, [FromBody] int amount) => page + amount);
        web.MapPost("/guarded/{id}", (HttpContext http) => http.GetInstance<string>())
            .AddEndpointFilter((call, next) =>
                call.HttpContext.Request.Query.ContainsKey("token") ? next(call) : new(Results.Unauthorized()))
            .RouteToInstance(Accounts.Name, "id", Accounts.Start);
    }

    [ApiController, Route("accounts/{id}"), Token, RouteToInstance(Accounts.Name, "id", StartWith = 5)]
    sealed class AccountsController : ControllerBase
    {
        [HttpPost]
        public string Show() => HttpContext.GetInstance<string>();

        [HttpPost("open"), RouteToNewAccount]
        public string Open([FromBody, Range(0, 10)] int amount) => $"{Show()} {amount}";

        [HttpPost("front"), RejectsOnFirstHost]
        public string Front() => Show();

        [HttpPost("early"), ReadsInstance]
        public object? Early() => HttpContext.Items["read"];
    }

    [Route("users/{id}")]
    sealed class UsersController : ControllerBase
    {
        [HttpPost]
        public string Show(string id) => $"user {id}";

        [HttpPost("scoped"), ServiceFilter<ScopedFilter>, RouteWithScopedService]
        public string Scoped() => Account();

        [HttpPost("account"), RouteToInstance(Accounts.Name, "id")]
        public string Account() => HttpContext.GetInstance<string>();

        [HttpPost("early"), ReadsInstance, RouteToInstance(Accounts.Name, "id")]
        public object? Early() => HttpContext.Items["read"];
    }

    sealed class RouteToNewAccountAttribute() : RouteToInstanceAttribute(Accounts.Name, http => http.Request.Query["new"])
    {
        protected override void Configure(InstanceRouteOptions route) =>
            route.StartWith((_, http) => http.Request.ReadFromJsonAsync<int>().AsTask());
    }

    sealed class RouteWithScopedServiceAttribute() : RouteToInstanceAttribute(Accounts.Name, "id")
    {
        protected override void Configure(InstanceRouteOptions route) => route.StartWith(async (_, http) =>
        {
            await Task.Yield();
            return http.RequestServices.GetRequiredService<List<int>>().Count;
        });
    }

    sealed record ScopedFilter(InstanceContext Run) : IFilterMetadata;

    sealed class TokenAttribute : Attribute, IAuthorizationFilter
    {
        public void OnAuthorization(AuthorizationFilterContext context)
        {
            if (!context.HttpContext.Request.Query.ContainsKey("token")) context.Result = new UnauthorizedResult();
        }
    }

    sealed class RejectsOnFirstHostAttribute : ActionFilterAttribute
    {
        public override void OnActionExecuting(ActionExecutingContext context)
        {
            var host = context.HttpContext.RequestServices.GetRequiredService<IGossip>().Name;
            if (host == "host-0") context.Result = new StatusCodeResult(403);
        }
    }

    sealed class ReadsInstanceAttribute : ActionFilterAttribute
    {
        public override void OnActionExecuting(ActionExecutingContext context) =>
            context.HttpContext.Items["read"] = context.HttpContext.GetInstance<string>();
    }

    sealed class Controllers : IApplicationFeatureProvider<ControllerFeature>
    {
        public void PopulateFeature(IEnumerable<ApplicationPart> parts, ControllerFeature feature)
        {
            feature.Controllers.Add(typeof(AccountsController).GetTypeInfo());
            feature.Controllers.Add(typeof(UsersController).GetTypeInfo());
        }
    }
}
