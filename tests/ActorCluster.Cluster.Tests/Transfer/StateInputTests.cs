using System.Net;
using System.Text.Json.Serialization;
using ActorCluster.Protocol;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>Replacing and importing a state follow the same rules. The inputs use apostrophes for quotation marks.</summary>
public sealed class StateInputTests(TransferKinds node) : IClassFixture<TransferKinds>
{
    const string Kind = "delivery";

    readonly string _identity = $"{Guid.NewGuid():N}";

    public enum Stage { Open, Shipped }

    [Theory]
    [InlineData("{'Stops':null}", "Delivery.Stops is null")]
    [InlineData("{'Stops':[null]}", "Delivery.Stops[0] is null")]
    [InlineData("{'Stops':[{'City':null}]}", "Delivery.Stops[0].City is null")]
    [InlineData("{'Routes':{'a':null}}", "Delivery.Routes[\"a\"] is null")]
    [InlineData("{'Stage':'Lost'}", "'Lost' is not a member")]
    [InlineData("{'Stage':'Open, Shipped'}", "is not a member")]
    [InlineData("{'Took':'24:00:00'}", "Delivery.Took")]
    [InlineData("{'Took':'30'}", "Delivery.Took")]
    public async Task An_invalid_value_is_named(string state, string reason)
    {
        Assert.Contains(reason, (await Assert.ThrowsAsync<GrainImportException>(() => node.Client.ImportAsync(Kind, LineOf(state)))).Message);
        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => ReplaceAsync(state))).Message);
    }

    [Theory]
    [InlineData("{'Stage':'Shipped'}", "'Stage':1")]
    [InlineData("{'Routes':{'a':['shipped',null,7]}}", "'a':[1,null,7]")]
    [InlineData("{'Share':'Read, Delete'}", "'Share':5")]
    [InlineData("{'Named':'Shipped'}", "'Named':'Shipped'")]
    [InlineData("{'Took':'1.00:00:00'}", "'Took':'1.00:00:00'")]
    [InlineData("{'Notes':[null,'Shipped'],'Late':null}", "'Notes':[null,'Shipped'],'Late':null")]
    [InlineData("{'Related':[null],'Related~notes':{'/0':{'ancestor':'0'}}}", "'Related':[null]")]
    public async Task A_valid_value_is_stored_in_the_format_of_the_state(string state, string stored)
    {
        await node.Client.ImportAsync(Kind, LineOf(state));
        Assert.Contains(Json(stored), await StateAsync());
        await ReplaceAsync("{}");
        await ReplaceAsync(state);
        Assert.Contains(Json(stored), await StateAsync());
    }

    [Fact]
    public async Task A_null_that_the_application_stored_can_be_imported_and_survives_an_edit()
    {
        Assert.Equal(HttpStatusCode.OK, (await node.KindsApiAsync($"{Kind}/import?allow-null=true&dry-run=true", LineOf("{'Stops':null}"))).Status);
        Assert.Equal(0, (await node.RunAsync(["import", Kind, "--allow-null"], LineOf("{'Stops':null}").Utf8())).Code);
        await ReplaceAsync("{'Stage':1,'Stops':null}");
        Assert.Contains(Json("'Stage':1,'Stops':null"), await StateAsync());
    }

    [Fact]
    public async Task Enums_are_shown_by_name_on_request_and_that_form_can_be_stored_again()
    {
        await ReplaceAsync("{'Stage':1,'Routes':{'a':[0,null,7]},'Share':5}");
        var stored = await StateAsync();
        foreach (var path in (string[])[$"grains/{_identity}?", $"grains/{_identity}/state?", $"grains?prefix={_identity}&state=true&"])
        {
            Assert.Contains(stored, (await node.KindsApiAsync($"{Kind}/{path}")).Body);
            Assert.Contains(
                Json("'Stage':'Shipped','Stops':[],'Routes':{'a':['Open',null,7]},'Share':'Read, Delete'"),
                (await node.KindsApiAsync($"{Kind}/{path}enum-names=true")).Body);
        }

        await ReplaceAsync((await node.KindsApiAsync($"{Kind}/grains/{_identity}/state?enum-names=true")).Body);
        Assert.Equal(stored, await StateAsync());
    }

    static string Json(string text) => text.Replace('\'', '"');

    string LineOf(string state) => Json($"{{'identity':'{_identity}','state':{state}}}");

    async Task ReplaceAsync(string state) => await node.Client.Repair.ReplaceStateAsync(Kind, _identity, Json(state), null);

    async Task<string> StateAsync() => (await node.Client.Repair.InspectAsync(Kind, _identity)).StateJson;

    public sealed record Waypoint(string City);

    public sealed class Delivery
    {
        public Stage Stage { get; set; }
        public List<Waypoint> Stops { get; set; } = [];
        public Dictionary<string, Stage?[]> Routes { get; } = [];
        public FileShare Share { get; set; }
        public List<string?> Notes { get; set; } = [];
        public string Late { get; set; } = null!;
        public List<Delivery> Related { get; set; } = [];
        public TimeSpan Took { get; set; }

        [JsonConverter(typeof(JsonStringEnumConverter))]
        public Stage Named { get; set; }
    }
}
