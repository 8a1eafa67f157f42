# Which files a container finds, and how long they last. ComposeProject.cs explains the keys.
- name: named-volume
  returns: true
  compose: |
    services:
      db: {<<: *app, volumes: ["data:/data", "bare:/www/cgi-bin:nocopy"]}
      reader: {<<: *box, volumes: ["data:/seen:ro"], depends_on: [db]}
    volumes: {data: , bare: }
  look:
    db: &keep |
      touch /data/of-process-$(cut -d' ' -f22 /proc/1/stat)
      echo "processes=$(ls /data | grep -c of-process)"
      ls /data | grep -v of-process || true
      stat -c '%n %a %u:%g' /data
    reader: |
      cat /seen/from-image
      if touch /seen/new 2>/dev/null; then echo writable; fi

- name: data-directory
  returns: true
  compose: |
    services:
      db: {<<: *app, volumes: ["./data:/data", "./absent:/absent"]}
      worker: {<<: *box, volumes: ["./data:/shared", "./data/sub:/sub"]}
  files: {data/seed.txt: "seed\n", data/sub/deep.txt: "deep\n"}
  look:
    db: |
      touch /data/sub/of-process-$(cut -d' ' -f22 /proc/1/stat)
      cat /data/seed.txt; echo edited >/data/edited
      ls /data /absent; stat -c '%n %a %u:%g' /data /data/seed.txt /absent
    worker: cat /shared/edited /sub/deep.txt; echo "processes=$(ls /sub | grep -c of-process)"
  differs:
    'db: /absent': A directory that does not exist yet is writable by all

- name: image-volume
  returns: true
  image: '{"Volumes": {"/data": {}}}'
  compose: |
    services:
      db: *app
  look: {db: *keep}

- name: anonymous-volume
  returns: true
  compose: |
    services:
      db: {<<: *app, volumes: [/data]}
  look: {db: *keep}

- name: volumes-from
  compose: |
    services:
      store: {<<: *box, volumes: ["data:/data"]}
      user: {<<: *app, volumes_from: [store]}
      reader: {<<: *box, volumes_from: ["store:ro"]}
    volumes: {data: }
  look:
    user: *keep
    reader: |
      echo "processes=$(ls /data | grep -c of-process)"
      if touch /data/from-image 2>/dev/null; then echo writable; fi
  differs:
    'reader: writable': '`volumes_from` with `:ro` is read-only'

- name: own-files
  compose: |
    services:
      web: *app
  look:
    web: |
      touch /tmp/of-process-$(cut -d' ' -f22 /proc/1/stat)
      echo "processes=$(ls /tmp | grep -c of-process)"
      stat -c '%n %a %u:%g' / /tmp /data /etc/hosts /etc/resolv.conf /etc/hostname

- name: read-only-binds
  compose: |
    services:
      web: {<<: *app, volumes: ["./site:/www/site:ro", "./app.conf:/etc/app.conf:ro"], ports: ["8010:80"]}
  files: {site/index.html: "page {{version}}\n", site/css/a b.css: "style\n", app.conf: "setting {{version}}\n"}
  look:
    web: |
      cat /etc/app.conf; cd /www/site
      find . | sort | while read -r file; do stat -c '%n %F %a %u:%g' "$file"; done
      if touch new 2>/dev/null; then echo writable; fi
  client: curl -sf 192.0.2.1:8010/site/index.html

- name: memory-mounts
  compose: |
    services:
      web: {<<: *app, tmpfs: /run}
      options:
        <<: *box
        shm_size: 8m
        tmpfs: [/run, "/cache:size=4m,uid=1000,gid=50,mode=750"]
        volumes: [{type: tmpfs, target: /private, tmpfs: {size: 2m, mode: 0700}}]
      plain: *box
  look:
    web: |
      touch /run/of-process-$(cut -d' ' -f22 /proc/1/stat)
      echo "processes=$(ls /run | grep -c of-process)"
    options: |
      for path in /run /cache /private /dev/shm; do stat -c 'mode of %n %a %u:%g' $path; stat -fc '%n %T' $path; done
      stat -fc 'blocks of %n %b' /cache /private /dev/shm
    plain: stat -fc '%n %T' /dev/shm; stat -fc 'blocks %b' /dev/shm; stat -c %a /dev/shm
  differs:
    'plain: blocks': Without `shm_size`, only the memory limit bounds `/dev/shm`
