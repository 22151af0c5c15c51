using System.Text;
using System.Text.Json;
using Google.Protobuf;

namespace ActorCluster.Serialization.Tests;

/// <summary>Stored text is UTF-8, and what nodes hash has the bytes that every release writes.</summary>
public sealed class TextTests
{
    [Theory]
    [InlineData("Привет, 世界 😀", "Привет, 世界 😀")]
    [InlineData("я</script>&'\"", @"я\u003C/script\u003E\u0026\u0027\u0022")]
    [InlineData("\u001b\u009b\u202e\u2028\nя", @"\u001B\u009B\u202E\u2028\nя")]
    public void A_state_escapes_only_what_a_page_or_a_terminal_would_interpret(string text, string expected) =>
        Assert.Equal($"\"{expected}\"", Encoding.UTF8.GetString(Trip.States.Write(typeof(string), text)));

    [Fact]
    public void Both_forms_of_every_character_convert_to_each_other()
    {
        foreach (var codes in Enumerable.Range(0, 0x20000).Where(Rune.IsValid).Chunk(64))
        {
            var text = string.Concat(codes.Select(char.ConvertFromUtf32)) + @"\u044F\я";
            var value = new Dictionary<string, string> { [text] = text };
            var released = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(value));
            var stored = ByteString.CopyFrom(Trip.States.Write(value.GetType(), value));

            Assert.Equal(released.ToStringUtf8(), Trip.Json(value));
            Assert.Equal(released.ToStringUtf8(), JsonEscapes.Escape(stored, int.MaxValue).ToStringUtf8());
            Assert.Equal(stored.ToStringUtf8(), JsonEscapes.Unescape(released).ToStringUtf8());
        }
    }

    [Theory]
    [InlineData(@"\uD83D")]
    [InlineData(@"\uD83D\u0041")]
    [InlineData(@"\u04")]
    [InlineData(@"\uXXXX\")]
    public void A_malformed_escape_stays_as_it_is(string json) => Assert.Equal(json, JsonEscapes.Unescape(json));
}
