using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;

namespace EdgeControlPlane.Tests;

/// <summary>Tests properties of the API with random inputs.</summary>
[Collection(nameof(ControlPlane))]
public sealed class PropertyTests(ControlPlane plane)
{
    const int Rounds = 100;

    readonly Draws _draws = new(1);

    [Fact]
    public async Task G01_G13_A_registration_is_stored_as_sent_or_rejected_for_exactly_its_invalid_fields()
    {
        for (var round = 0; round < Rounds; round++)
        {
            var sent = new RegisterNode(Text(_draws.Of(0, 1, 40, 255, 256)), Text(_draws.Of(0, 1, 20, 100, 101)));
            var wrong = new List<string>();
            if (sent.Name.Length is 0 or > 255) wrong.Add("name");
            if (sent.Region.Length is 0 or > 100) wrong.Add("region");

            using var response = await plane.SendAsync(HttpMethod.Post, "/api/v1/nodes/register", sent);

            Assert.Equal(wrong.Count == 0 ? HttpStatusCode.Created : HttpStatusCode.BadRequest, response.StatusCode);
            if (wrong.Count > 0) Assert.Equal(wrong, (await response.Content.ReadFromJsonAsync<ErrorBody>(EdgeJson.Options))!.Error.Details!.Keys);
            else Assert.Equal(sent, await plane.GetAsync<RegisterNode>($"{response.Headers.Location}") with { Labels = null });
        }
    }

    [Fact]
    public async Task G02_What_is_uploaded_comes_back_byte_for_byte_under_its_hash()
    {
        var function = await plane.CreateAsync<RegisteredFunction>("/api/v1/functions", new RegisterFunction { Name = "drawn" });
        for (var round = 1; round <= Rounds; round++)
        {
            var letters = Enumerable.Range(0, _draws.Number(round % 20 == 0 ? 900_000 : 2_000)).Select(_ => (char)('a' + _draws.Number(26)));
            var module = Modules.Make(new string([.. letters]), pages: 16);

            var version = await plane.SendAsync<FunctionVersion>(HttpMethod.Post, function.UploadUrl, new ByteArrayContent(module));

            using var download = await plane.SendAsync(HttpMethod.Get, version.ArtifactUrl);
            Assert.Equal(module, await download.Content.ReadAsByteArrayAsync());
            Assert.Equal((round, Convert.ToHexStringLower(SHA256.HashData(module))), (version.Version, version.Hash));
        }
    }

    [Fact]
    public async Task G03_Identical_concurrent_registrations_get_tokens_that_are_valid_only_for_their_node()
    {
        var nodes = await Task.WhenAll(Enumerable.Range(0, Rounds).Select(_ =>
            plane.CreateAsync<RegisteredNode>("/api/v1/nodes/register", new RegisterNode("twin", "twins"))));

        Assert.Distinct(nodes.SelectMany(node => new[] { node.Node.Id, node.Token }));
        foreach (var node in nodes)
        {
            var caller = _draws.Of(node, _draws.Of(nodes));
            using var response = await plane.SendAsync(HttpMethod.Post, $"/api/v1/nodes/{node.Node.Id}/heartbeat", new Heartbeat(), caller.Token);
            Assert.Equal(caller == node ? HttpStatusCode.OK : HttpStatusCode.Forbidden, response.StatusCode);
        }
    }

    string Text(int length) => new([.. Enumerable.Range(0, length).Select(_ => _draws.Of('a', 'Z', 'ß', '東', '"', '\'', '<', '/', '\\', '\u0001'))]);
}
