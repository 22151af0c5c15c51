using System.Text;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Items as lines of JSON.</summary>
public class TableTransferTests
{
    [Fact]
    public async Task A_table_is_exported_as_lines_and_imported_into_another()
    {
        var node = await SharedApi.GetAsync();
        KeyAttribute[] key = [new() { Name = "id" }, new() { Name = "n", Type = KeyType.Number }];
        var counts = new Counts();
        var (from, to, transfer) =
            (await node.TableAsync(key), await node.TableAsync(key), new TableTransfer(node.Node.Tables) { Progress = counts });
        const string Rest = """{"M":{"a":{"L":[{"BOOL":true},{"NULL":true},{"B":"AQI="}]},"s":{"SS":["x","y"]}}}""";
        var lines = Enumerable.Range(0, 250)
            .Select(n => $"{{\"Item\":{{\"id\":{{\"S\":\"item {n % 7}\"}},\"n\":{{\"N\":\"{n}\"}},\"rest\":{Rest}}}}}").ToArray();
        Assert.Equal(250, await transfer.ImportAsync(from, Text(string.Join('\n', lines)), default));
        Assert.Equal(Enumerable.Range(1, 250).Select(n => (long)n), counts);
        counts.Clear();

        using var exported = new MemoryStream();
        Assert.Equal(250, await transfer.ExportAsync(from, exported, default));
        Assert.Equal(250, counts[^1]);
        exported.Position = 0;
        Assert.Equal(250, await transfer.ImportAsync(to, exported, default));
        using var again = new MemoryStream();
        await transfer.ExportAsync(to, again, default);
        Assert.Equal(lines.Order(), Encoding.UTF8.GetString(again.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries).Order());
    }

    [Theory]
    [InlineData("""{"Item":{"id":{"N":"1"}}}""", "line 2: the key attribute 'id' is missing, empty, or not of type S")]
    [InlineData("""{"Item":{"id":{"S":"x"},"m":{"M":{"a":{"X":1}}}}}""", "line 2: item.m.a has the unknown type X")]
    [InlineData("""{"id":{"S":"x"}}""", "line 2: the member 'Item' is missing")]
    public async Task An_invalid_line_is_named_in_the_error(string line, string message)
    {
        var node = await SharedApi.GetAsync();
        var table = await node.TableAsync(new KeyAttribute { Name = "id" });
        var refused = await Assert.ThrowsAsync<FormatException>(
            () => new TableTransfer(node.Node.Tables).ImportAsync(table, Text("{\"Item\":{\"id\":{\"S\":\"a\"}}}\n" + line), default));
        Assert.Equal($"{message}. The 1 item(s) before it were imported.", refused.Message);
    }

    static MemoryStream Text(string text) => new(Encoding.UTF8.GetBytes(text));

    sealed class Counts : List<long>, IProgress<long>
    {
        public void Report(long value) => Add(value);
    }
}
