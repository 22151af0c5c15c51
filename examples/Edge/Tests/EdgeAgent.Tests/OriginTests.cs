using System.Net;
using EdgeAgent.Tests.Fixture;

namespace EdgeAgent.Tests;

public sealed class OriginTests
{
    [Fact]
    public async Task Both_ports_reject_foreign_origins_and_hosts_unless_the_setting_allows_them()
    {
        using var folder = new TestFolder();
        await using var plane = await TestControlPlane.StartAsync();
        await using var agent = await TestAgent.StartAsync(plane, folder, "--Agent:AllowedOrigins=https://shop.example");
        (string Header, string Value, bool IsRejected)[] cases =
        [
            ("Origin", "https://other.example", true), ("Host", "other.example", true),
            ("Origin", "https://shop.example", false), ("Host", "shop.example", false),
        ];
        foreach (var http in (HttpClient[])[agent.Http, agent.Operators])
        {
            foreach (var (header, value, isRejected) in cases)
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, "/metrics") { Headers = { { header, value } } };
                using var response = await http.SendAsync(request);
                Assert.Equal(isRejected, response.StatusCode == HttpStatusCode.Forbidden);
            }
        }
    }
}
