using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Razor.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests;

[SystemTest]
public sealed class PageAndHubTests
{
    [Fact]
    public async Task A_request_that_a_page_filter_rejects_starts_nothing()
    {
        await using var pair = new HostPair { Build = AddPage<RoomModel>, Use = app => app.MapRazorPages() };
        await pair.StartAsync(_ => { });
        using var rejected = await pair.GetAsync("/page?room=new&reject");
        Assert.Equal(HttpStatusCode.Conflict, rejected.StatusCode);
        Assert.Null(await WebCluster.InstancesOf(pair.Owner).FindAsync("room", "new"));

        using var accepted = await pair.GetAsync("/page?room=new");
        Assert.Equal("new on owner", await accepted.Content.ReadAsStringAsync());
    }

    [Fact]
    public Task The_attribute_on_a_pages_handler_throws() =>
        AssertThrowsAsync(new() { Build = AddPage<MethodModel>, Use = app => app.MapRazorPages() }, "Put it on the class MethodModel.");

    [Fact]
    public Task The_attribute_on_a_hubs_method_throws() =>
        AssertThrowsAsync(new() { Build = AddSignalR, Use = app => app.MapHub<MethodHub>("/page") }, "Put it on the class MethodHub.");

    [Fact]
    public Task A_hubs_key_cannot_be_the_query_parameter_id() =>
        AssertThrowsAsync(new() { Build = AddSignalR, Use = app => app.MapHub<IdHub>("/page") }, "which SignalR uses");

    static async Task AssertThrowsAsync(HostPair pair, string message)
    {
        await using var owned = pair;
        await pair.StartAsync(_ => { });
        using var response = await pair.GetAsync("/page?room=a&id=a");
        Assert.Equal(HttpStatusCode.InternalServerError, response.StatusCode);
        Assert.Contains(pair.Cluster.Warnings, line => line.Contains(message));
    }

    static void AddSignalR(WebApplicationBuilder builder) => builder.Services.AddSignalR();

    static void AddPage<TModel>(WebApplicationBuilder builder) =>
        builder.Services.AddSingleton(new ApplicationPartManager { ApplicationParts = { new Part(typeof(PageOf<TModel>)) } })
            .AddRazorPages();

    [RouteToInstance("room", "room", StartWith = 0)]
    sealed class RoomModel : PageModel
    {
        public override void OnPageHandlerExecuting(PageHandlerExecutingContext context)
        {
            if (Request.Query.ContainsKey("reject")) context.Result = StatusCode(StatusCodes.Status409Conflict);
        }

        public ContentResult OnGet() => Content($"{HttpContext.GetInstance().Key} on {HttpContext.GetInstance().Node}");
    }

    sealed class MethodModel : PageModel
    {
        [RouteToInstance("room", "room")]
        public ContentResult OnGet() => Content("");
    }

    sealed class MethodHub : Hub
    {
        [RouteToInstance("room", "room")]
        public string Connection() => Context.ConnectionId;
    }

    [RouteToInstance("room", "id")]
    sealed class IdHub : Hub;

    /// <summary>What the Razor compiler would generate.</summary>
    sealed class PageOf<TModel> : Page
    {
        public TModel Model => (TModel)PageContext.ViewData.Model!;

        public override Task ExecuteAsync() => Task.CompletedTask;
    }

    sealed class Part(Type page) : ApplicationPart, IRazorCompiledItemProvider
    {
        public override string Name => "pages";
        public IEnumerable<RazorCompiledItem> CompiledItems => [new Item(page)];
    }

    sealed class Item(Type page) : RazorCompiledItem
    {
        public override string Identifier => "/Pages/Page.cshtml";
        public override string Kind => "mvc.1.0.razor-page";
        public override IReadOnlyList<object> Metadata => [];
        public override Type Type => page;
    }
}
