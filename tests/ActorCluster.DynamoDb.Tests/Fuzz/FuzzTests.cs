using Xunit.Abstractions;

namespace ActorCluster.DynamoDb.Tests.Fuzz;

public class FuzzTests(ITestOutputHelper output)
{
    /// <summary>Sends requests with misplaced, mistyped or truncated parts. The node responds to each, and never with an internal error.</summary>
    [Fact]
    [Trait("Category", "Fuzz")]
    public async Task Every_malformed_request_gets_a_response()
    {
        var (node, table) = (await SharedApi.GetAsync(), await ShopTable.CreateAsync());
        var samples = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Fuzz", "requests.txt"))
            .Where(line => line[0] != '#')
            .Select(line => line.Replace("$t", table).Replace("$key", """ "pk":{"S":"a"},"sk":{"S":"a"}""").Split(' ', 2))
            .Select(halves => (Operation: halves[0], Body: halves[1]))
            .ToArray();
        foreach (var (operation, body) in samples)
        {
            var (status, answer) = await node.SendAsync(operation, Named(body));
            Assert.True(status == 200, $"{operation} {body} is not a valid sample: {answer}");
        }

        var random = Fuzzing.NewRandom();
        var spoiler = new RequestMutator([.. samples.Select(sample => sample.Body)], random);
        var (carriedOut, refused, faults) = (0, 0, new List<string>());
        foreach (var round in Fuzzing.Rounds(2_000))
        {
            var (operation, body) = samples[round % samples.Length];
            for (var changes = random.Next(1, 3); changes > 0; changes--) body = spoiler.Spoil(body);
            if (random.Next(20) == 0) body = body[..random.Next(body.Length)];
            var (status, _) = await node.SendAsync(operation, Named(body));
            if (status == 200) carriedOut++;
            else if (status == 400) refused++;
            else faults.Add($"{status} for {operation} {body}");
        }

        output.WriteLine($"{carriedOut} executed, {refused} rejected");
        Assert.True(faults.Count == 0, $"{faults.Count} faults, the shortest:\n{string.Join('\n', faults.OrderBy(fault => fault.Length).Take(10))}");
        Assert.InRange(carriedOut, refused / 20, refused);
    }

    static string Named(string body) => body.Replace("$new", $"zz-{SharedApi.NewName()}");
}
