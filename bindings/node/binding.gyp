# The Node addon: the core and core/third_party.txt compiled with bindings/node, by the flags that all builds
# share (core/flags.txt). By hand: npx node-gyp rebuild --nodedir=<where node's include/ is>
# With --interrex_command=1 it also builds the command, as build/Release/interrex_command.
# On macOS, gyp reads xcode_settings and ignores cflags and ldflags.
{
  "variables": {"interrex_command%": 0},
  "target_defaults": {"cflags": ["-fPIC"]},
  "targets": [
    {
      "target_name": "interrex_third_party",
      "type": "static_library",
      "sources": ["<!@(cat core/third_party.txt)"],
      "include_dirs": ["third_party/libyaml"],
      "cflags": ["<!@(sed -nE 's/^all +|^third +//p' core/flags.txt)"],
      "xcode_settings": {"OTHER_CFLAGS": ["<!@(sed -nE 's/^all +|^third +//p' core/flags.txt)"]}
    },
    {
      # What every target of our own is compiled with.
      "target_name": "interrex_settings",
      "type": "none",
      "actions": [
        {
          "action_name": "embed",
          "message": "Embedding Lua, SQL and HTML",
          "inputs": [
            "scripts/embed.py",
            "<!@(find core -name '*.lua' -o -name '*.sql' -o -name '*.html')"
          ],
          "outputs": ["<(SHARED_INTERMEDIATE_DIR)/interrex_embedded.h"],
          "action": ["python3", "scripts/embed.py", "<@(_outputs)"]
        }
      ],
      "direct_dependent_settings": {
        "include_dirs": ["core/include", "core", "<(SHARED_INTERMEDIATE_DIR)"],
        "cflags": ["-isystem<(module_root_dir)/third_party", "-isystem<(module_root_dir)/third_party/libev"],
        "cflags_c": ["<!@(sed -nE 's/^all +|^own +//p' core/flags.txt)"],
        "xcode_settings": {
          "OTHER_CFLAGS": [
            "-isystem<(module_root_dir)/third_party",
            "-isystem<(module_root_dir)/third_party/libev",
            "<!@(sed -nE 's/^all +|^own +//p' core/flags.txt)"
          ]
        }
      }
    },
    {
      "target_name": "interrex_core",
      "type": "static_library",
      "dependencies": ["interrex_settings", "interrex_third_party"],
      "sources": ["<!@(find core -name '*.c' -not -path 'core/cli/*' -not -path 'core/os/command/*' | sort)"]
    },
    {
      "target_name": "interrex",
      "dependencies": ["interrex_settings", "interrex_core"],
      "sources": ["<!@(ls bindings/node/native/*.cc)"],
      "include_dirs": ["third_party/node-addon-api"],
      "defines": ["NAPI_VERSION=8", "NODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS"],
      "cflags_cc!": ["-fno-exceptions"],
      "cflags_cc": ["<!@(sed -nE 's/^all +//p' core/flags.txt)", "-Wall", "-Wextra", "-std=c++23", "-fexceptions"],
      "ldflags": ["-Wl,--exclude-libs,ALL", "-Wl,-Bsymbolic"],
      "xcode_settings": {
        "GCC_ENABLE_CPP_EXCEPTIONS": "YES",
        "OTHER_CPLUSPLUSFLAGS": ["<!@(sed -nE 's/^all +//p' core/flags.txt)", "-std=c++23"]
      }
    }
  ],
  "conditions": [
    ["interrex_command==1", {
      "targets": [
        {
          "target_name": "interrex_command",
          "type": "executable",
          "dependencies": ["interrex_settings", "interrex_core"],
          "sources": ["<!@(find core -path 'core/cli/*.c' -o -path 'core/os/command/*.c' | sort)"],
          "libraries": ["-lm", "-ldl"]
        }
      ]
    }]
  ]
}
