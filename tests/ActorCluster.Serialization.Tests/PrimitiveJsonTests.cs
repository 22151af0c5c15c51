using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;

namespace ActorCluster.Serialization.Tests;

/// <summary>The shortcuts for small values must give the results of <see cref="JsonSerializer"/>, whatever the options are.</summary>
public sealed class PrimitiveJsonTests
{
    static readonly GraphSerializer Default = new(new JsonSerializerOptions(), Purpose.Message);

    [Fact]
    public void Primitives_have_the_JSON_that_their_options_specify()
    {
        JsonSerializerOptions[] all =
        [
            new(),
            new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping },
            new() { Encoder = JavaScriptEncoder.Create(UnicodeRanges.Cyrillic) },
            new() { NumberHandling = JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString },
            new() { Converters = { new HexadecimalConverter() } },
        ];
        object[] values =
            [0, -1, int.MinValue, int.MaxValue, 0L, long.MinValue, long.MaxValue, true, false, "", .. Enumerable.Range(0, 300).Select(TextWith)];
        foreach (var options in all)
        {
            var serializer = new GraphSerializer(options, Purpose.Message);
            foreach (var value in values)
            {
                var json = serializer.Write(value.GetType(), value);
                Assert.Equal(JsonSerializer.Serialize(value, options), Encoding.UTF8.GetString(json));
                Assert.Equal(value, serializer.Read(value.GetType(), json));
            }
        }

        static string TextWith(int character) => $"a{(char)character}";
    }

    [Theory]
    [InlineData(typeof(long), "007")]
    [InlineData(typeof(long), "+7")]
    [InlineData(typeof(long), "7\0")]
    [InlineData(typeof(long), "")]
    [InlineData(typeof(long), "9223372036854775808")]
    [InlineData(typeof(int), "2147483648")]
    [InlineData(typeof(bool), "True")]
    [InlineData(typeof(string), "\"")]
    [InlineData(typeof(string), "\"a\"b\"")]
    [InlineData(typeof(string), "7")]
    public void Invalid_JSON_is_rejected(Type type, string json) =>
        Assert.ThrowsAny<JsonException>(() => Default.Read(type, Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void A_getter_can_serialize_another_value_and_a_failure_leaves_nothing_behind()
    {
        Assert.Throws<NotSupportedException>(() => Default.Write(typeof(string[]), new[] { new string('x', 10_000), "\uD800" }));

        Assert.Equal("""{"Items":[1,2],"Text":"[1,2]"}""", Encoding.UTF8.GetString(Default.Write(typeof(Nested), new Nested([1, 2]))));
    }

    sealed record Nested(int[] Items)
    {
        public string Text => Encoding.UTF8.GetString(Default.Write(typeof(int[]), Items));
    }

    sealed class HexadecimalConverter : JsonConverter<long>
    {
        public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            long.Parse(reader.GetString()!, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

        public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString("x", CultureInfo.InvariantCulture));
    }
}
