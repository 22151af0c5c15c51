using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>A file of requests, each followed by Amazon DynamoDB's response. Conversations/README.md describes the format.</summary>
sealed partial class Conversation(SharedApi node)
{
    readonly Dictionary<string, string> _words = new(StringComparer.Ordinal);
    readonly List<string> _differences = [];
    string? _first;

    /// <summary>Sends all requests, in their order.</summary>
    /// <returns>The responses that differ from the file.</returns>
    public async Task<IReadOnlyList<string>> HaveAsync(string file)
    {
        var (number, request) = (0, "");
        await foreach (var line in File.ReadLinesAsync(file))
        {
            number++;
            if (line.Length == 0 || line[0] == '#') continue;
            if (line.StartsWith("let ", StringComparison.Ordinal)) Learn(line[4..]);
            else if (line.StartsWith("table ", StringComparison.Ordinal)) await CreateAsync(line[6..]);
            else if (line[0] != ' ') request = line;
            else await AskAsync(number, Whole(request), Whole(line.Trim()));
        }

        return _differences;
    }

    void Learn(string definition)
    {
        var (word, meaning) = Halves(definition, " = ");
        _words[word] = meaning;
    }

    async Task CreateAsync(string line)
    {
        var (name, shape) = Halves(line, ": ");
        _words["$" + name] = SharedApi.NewName();
        _first ??= "$" + name;
        var request = TableLine.Read(_words["$" + name], shape);
        await node.Client.CreateTableAsync(request);
        await UntilAsync(async () => (await node.Client.DescribeTableAsync(request.TableName)).Table.TableStatus == "ACTIVE");
    }

    async Task AskAsync(int line, string request, string expected)
    {
        var (operation, body) = Halves(request, " ");
        if (operation[0] == '!') operation = operation[1..];
        else if (_first is not null && Concerns.IsMatch(operation) && !body.Contains("\"TableName\"", StringComparison.Ordinal))
            body = $"{{\"TableName\":\"{_words[_first]}\"{(body.Length > 2 ? "," : "")}{body[1..]}";
        var isOfStreams = operation is "ListStreams" or "DescribeStream" or "GetShardIterator" or "GetRecords";
        var (_, answer) = await node.SendAsync(operation, body, isOfStreams ? "DynamoDBStreams_20120810" : "DynamoDB_20120810");
        var given = JsonNode.Parse(answer.GetRawText())!;
        var isSame = expected[0] == '{' ? JsonNode.DeepEquals(JsonNode.Parse(expected), given) : expected == Error(given);
        if (isSame) return;
        _differences.Add($"line {line}: {request}\n  expected: {expected}\n  given:    {(expected[0] == '{' ? given.ToJsonString() : Error(given))}");
    }

    /// <summary>Removes trailing spaces, which the file does not keep either.</summary>
    static string Error(JsonNode answer) =>
        $"{((string?)answer["__type"])?.Split('#')[^1]}: {(string?)(answer["message"] ?? answer["Message"])}".TrimEnd();

    /// <summary>Expands the placeholders in a text.</summary>
    string Whole(string text)
    {
        for (var before = ""; before != text;)
        {
            before = text;
            foreach (var (word, meaning) in _words.OrderByDescending(w => w.Key.Length)) text = text.Replace(word, meaning, StringComparison.Ordinal);
        }

        text = Lists.Replace(text, static m => Times("{\"L\":[", m.Groups[1]) + m.Groups[2].Value + Times("]}", m.Groups[1]));
        return Repeated.Replace(text, static m => $"\"{Times(m.Groups[1].Value, m.Groups[2])}\"");
    }

    static string Times(string text, Group count) => string.Concat(Enumerable.Repeat(text, int.Parse(count.Value, CultureInfo.InvariantCulture)));

    static (string First, string Second) Halves(string text, string separator) =>
        text.Split(separator, 2) is [var first, var second] ? (first, second) : throw new FormatException($"'{text}' has no '{separator}'");

    /// <summary>Operations on one table.</summary>
    [GeneratedRegex("^(Get|Put|Update|Delete)Item$|^Query$|^Scan$|Table$|TimeToLive$|ContinuousBackups$")]
    private static partial Regex Concerns { get; }

    [GeneratedRegex("""lists\((\d+),(\{[^()]*\})\)""")]
    private static partial Regex Lists { get; }

    [GeneratedRegex("""
        "([^"])\*(\d+)"
        """)]
    private static partial Regex Repeated { get; }
}
