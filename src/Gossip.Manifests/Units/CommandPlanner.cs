namespace Gossip.Formats.Units;

/// <summary>
/// The awk program by which <see cref="UnitRunner"/> does what systemd does just before a command: it reads environment files, and expands
/// variables and the machine's specifiers. It prints shell assignments in which every value is quoted, so no value is ever run as code.
/// </summary>
static class CommandPlanner
{
    /// <summary>
    /// The arguments are a phase, the number of a command in it, the unit's PATH, and the runner's arguments. With the phase
    /// <c>settings</c> it prints each setting as <c>u_Key</c>.
    /// </summary>
    public const string Program = """
        function quote(text) { gsub(/'/, "'\"'\"'", text); return "'" text "'" }
        function fail(message) { print message; exit 1 }
        function set(name, value) { if (name ~ /^[A-Za-z_][A-Za-z0-9_]*$/) { env[name] = value; changed[name] = 1 } }
        function machine(letter,   command, value) {
          if (letter == "%" || letter == ";") return letter
          if (letter == "H") return ENVIRON["HOSTNAME"]
          if (letter == "l") { value = ENVIRON["HOSTNAME"]; sub(/[.].*/, "", value); return value }
          split("ID VERSION_ID VARIANT_ID BUILD_ID IMAGE_ID IMAGE_VERSION", release)
          if (letter == "m") command = "cat /etc/machine-id"
          else if (letter == "b") command = "tr -d - </proc/sys/kernel/random/boot_id"
          else if (letter == "v") command = "uname -r"
          else if (letter == "a") command = "uname -m | sed 's/x86_64/x86-64/; s/aarch64/arm64/; s/armv.*/arm/'"
          else command = ". /etc/os-release; echo \"$" release[index("owWBMA", letter)] "\""
          if ((command | getline value) <= 0) fail("%" letter " has no value on this machine")
          close(command)
          return value
        }
        function specifiers(text,   out, at) {
          for (out = ""; (at = index(text, "%")) > 0; text = substr(text, at + 2))
            out = out substr(text, 1, at - 1) machine(substr(text, at + 1, 1))
          return out text
        }
        function load(path,   optional, status, line, at, name, value, state, c, kept) {
          optional = sub(/^-/, "", path)
          while ((status = (getline line < path)) > 0) {
            sub(/\r$/, "", line)
            if (line ~ /^[ \t]*[#;]/ || !(at = index(line, "="))) continue
            name = substr(line, 1, at - 1); gsub(/^[ \t]+|[ \t]+$/, "", name)
            value = state = ""; kept = 0
            while (1) {
              c = substr(line, ++at, 1)
              if (c == "\\" && state != "'") {
                c = substr(line, ++at, 1)
                if (state == "") state = "bare"
                if (c != "") { value = value (state == "\"" && !index("\"\\`$", c) ? "\\" : "") c; kept = length(value); continue }
              } else if (c == "") {
                if (state == "" || state == "bare") break
                value = value "\n"; kept = length(value)
              }
              if (c == "") { if ((getline line < path) <= 0) break; sub(/\r$/, "", line); at = 0 }
              else if (c == state) state = ""
              else if (state == "" && (c == "'" || c == "\"")) state = c
              else if (state != "" || c !~ /[ \t]/) {
                if (state == "") state = "bare"
                value = value c
                if (state != "bare" || c !~ /[ \t]/) kept = length(value)
              }
            }
            set(name, substr(value, 1, kept))
          }
          close(path)
          if (status < 0 && !optional) fail("EnvironmentFile " path " cannot be read")
        }
        function fields(text,   out, word, open, inside, at, c) {
          for (at = 1; at <= length(text); at++) {
            c = substr(text, at, 1)
            if (open == "" && c ~ /[ \t\n\r]/) { if (inside) out = out " " quote(word); word = inside = ""; continue }
            inside = 1
            if (c == "\\") word = word substr(text, ++at, 1)
            else if (c == open) open = ""
            else if (open == "" && (c == "'" || c == "\"")) open = c
            else word = word c
          }
          return inside ? out " " quote(word) : out
        }
        function variables(text,   out) {
          if (text ~ /^[$]([^{$]|$)/) return fields(env[substr(text, 2)])
          for (out = ""; match(text, /[$]([$]|[{][^}:]*[}])/); text = substr(text, RSTART + RLENGTH))
            out = out substr(text, 1, RSTART - 1) (RLENGTH == 2 ? "$" : env[substr(text, RSTART + 2, RLENGTH - 3)])
          return " " quote(out text)
        }
        BEGIN {
          for (name in ENVIRON) env[name] = ENVIRON[name]
          set("PATH", ARGV[3])
          for (i = 4; i < ARGC; i++) {
            at = index(ARGV[i], "="); key = substr(ARGV[i], 1, at - 1); value = specifiers(substr(ARGV[i], at + 1))
            if (key ~ /^Exec/) {
              if (key == ARGV[1] && ++seen == ARGV[2] + 0) { first = i + 1; prefixes = value }
              while (i < ARGC && ARGV[i] != ";") i++
            } else if (key == "Environment") set(substr(value, 1, index(value, "=") - 1), substr(value, index(value, "=") + 1))
            else if (key == "EnvironmentFile") files[++count] = value
            else setting[key] = value
          }
          if (ARGV[1] == "settings") {
            for (key in setting) print "u_" key "=" quote(setting[key])
            for (i = 4; i < ARGC; i++) words = words " " quote(ARGV[i])
            print "u_words=" quote(words)
          }
          if (!first) exit
          for (i = 1; i <= count; i++) load(files[i])
          script = "unset GOSSIP_UNIT_COMMAND\n"
          for (name in changed) script = script "export " name "=" quote(env[name]) "\n"
          for (i = split(setting["UnsetEnvironment"], names, " "); i > 0; i--) {
            script = script "unset " names[i] "\n"; delete env[names[i]]
          }
          directory = setting["WorkingDirectory"]; optional = sub(/^-/, "", directory)
          if (directory == "~") directory = ENVIRON["HOME"]
          script = script "cd /\n" (directory == "" ? "" : "cd " quote(directory) (optional ? " 2>/dev/null\n" : " || exit 200\n"))
          script = script "exec \"$@\" " (index(prefixes, "@") ? "bash -c " quote("exec -a \"$1\" \"$0\" \"${@:2}\"") " " : "")
          script = script quote(specifiers(ARGV[first]))
          for (i = first + 1; ARGV[i] != ";"; i++)
            script = script (index(prefixes, ":") ? " " quote(specifiers(ARGV[i])) : variables(specifiers(ARGV[i])))
          print "u_prefixes=" quote(prefixes) " u_script=" quote(script)
        }
        """;
}
