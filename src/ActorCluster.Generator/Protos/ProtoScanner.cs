using System.Text;
using Microsoft.CodeAnalysis.Text;

namespace ActorCluster.Generator.Protos;

/// <summary>Splits a .proto file into tokens, and tracks the comment above the statement that contains the current token.</summary>
sealed class ProtoScanner(string text)
{
    readonly StringBuilder _comment = new();
    int _position;
    int _start;
    int _line;
    int _lineOfWord = -1;
    int _lineOfComment = -1;
    bool _beginsStatement = true;

    public string Word => text.Substring(_start, _position - _start);

    public TextSpan Span => TextSpan.FromBounds(_start, _position);

    /// <summary>Gets the current statement's leading comment, which is empty if no comment ended on the line above.</summary>
    public string Comment { get; private set; } = "";

    /// <summary>Advances to the next token. Returns false at the end of the text.</summary>
    public bool Next()
    {
        while (_position < text.Length)
        {
            var c = text[_position];
            if (char.IsWhiteSpace(c)) Skip(1);
            else if (c == '/' && IsNext('/')) TakeComment(text.IndexOf('\n', _position), 0);
            else if (c == '/' && IsNext('*')) TakeComment(text.IndexOf("*/", _position + 2, StringComparison.Ordinal), 2);
            else
            {
                TakeWord(c);
                return true;
            }
        }

        return false;
    }

    void TakeWord(char first)
    {
        if (_beginsStatement) Comment = _lineOfComment >= _line - 1 ? _comment.ToString().Trim() : "";
        _comment.Clear();
        _lineOfWord = _line;
        _start = _position++;
        if (first is '"' or '\'')
        {
            while (_position < text.Length && text[_position] != first) _position += text[_position] == '\\' ? 2 : 1;
            _position = Math.Min(_position + 1, text.Length);
        }
        else if (IsName(first))
        {
            while (_position < text.Length && IsName(text[_position])) _position++;
        }

        _beginsStatement = first is ';' or '{' or '}';
    }

    void TakeComment(int end, int mark)
    {
        if (end < 0) (end, mark) = (text.Length, 0);
        // A comment that follows a statement on the same line belongs to that statement.
        var isTrailing = _line == _lineOfWord;
        if (_lineOfComment < _line - 1) _comment.Clear();
        if (!isTrailing)
        {
            foreach (var line in text.Substring(_position + 2, end - _position - 2).Split('\n'))
                _comment.AppendLine(line.Trim().TrimStart('/', '*').Trim());
        }

        Skip(end + mark - _position);
        if (!isTrailing) _lineOfComment = _line;
    }

    void Skip(int count)
    {
        for (var end = _position + count; _position < end; _position++)
        {
            if (text[_position] == '\n') _line++;
        }
    }

    bool IsNext(char c) => _position + 1 < text.Length && text[_position + 1] == c;

    static bool IsName(char c) => char.IsLetterOrDigit(c) || c is '_' or '.';
}
