using System.Text;
using System.Text.Json;

namespace ActorCluster.Serialization.Tests;

public sealed class ScalarErrorTests
{
    [Theory]
    [InlineData(typeof(DayOfWeek), "\"Monday\"", "DayOfWeek is serialized as a number, so write 1 for Monday")]
    [InlineData(typeof(DayOfWeek), "\"Someday\"", "'Someday' is not a member of DayOfWeek")]
    [InlineData(typeof(int), "2147483648", "expected an integer from -2147483648 to 2147483647")]
    [InlineData(typeof(byte), "1.5", "expected an integer from 0 to 255")]
    public void The_error_says_what_is_expected(Type type, string json, string expected)
    {
        var serializer = new GraphSerializer(new JsonSerializerOptions(), Purpose.Message);

        var error = Assert.Throws<JsonException>(() => serializer.Read(type, Encoding.UTF8.GetBytes(json)));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }
}
