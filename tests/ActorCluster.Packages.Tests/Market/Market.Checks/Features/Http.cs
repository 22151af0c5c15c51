using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace Market.Checks;

/// <summary>Checks calls through the HTTP API on the application's port: docs/guides/hosting.md#serve-the-http-api-and-dashboard.</summary>
sealed class Http : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"{Caller.Node}/cluster/v1/grains/") };
        Assert.Equal("2", await PostAsync($"cart/{id}/Add", new { sku = "book", count = 2 }));
        Assert.Equal(5, await Grains.Cart(id).Add("book", 3));
        Assert.Equal("""{ "count": 4 }""", await PostAsync($"basket/{id}/Add", new { sku = "pen", count = 4 }));
        await Grains.Cache<Address>(id).Swap(new Address("Oslo"));
        Assert.Equal("""{"City":"Oslo"}""", await PostAsync($"cache-address/{id}/Swap", new { value = new { City = "Rome" } }));
        await PostAsync($"cart/{id}/Add", new { sku = "book" }, HttpStatusCode.BadRequest);

        async Task<string> PostAsync(string path, object body, HttpStatusCode status = HttpStatusCode.OK)
        {
            using var response = await http.PostAsJsonAsync(path, body, JsonSerializerOptions.Default, ct);
            var text = await response.Content.ReadAsStringAsync(ct);
            Assert.True(response.StatusCode == status, $"{path} returned {response.StatusCode}: {text}");
            return text;
        }
    }
}
